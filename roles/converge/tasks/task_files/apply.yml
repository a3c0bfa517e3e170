---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Clear the outcomes of the previous step
  ansible.builtin.set_fact:
    __converge_outcomes: []

- name: Perform each action
  ansible.builtin.include_tasks: task_files/action.yml
  loop: "{{ __converge_next.actions }}"
  loop_control:
    loop_var: converge_action
    label: "{{ converge_action.action }} {{ converge_action.node }} from {{ converge_action.observer }}"

- name: Record the step and its outcomes
  ansible.builtin.set_fact:
    __converge_log: "{{ __converge_log + [{'step': __converge_next.step, 'problems': __converge_outcomes}] }}"
