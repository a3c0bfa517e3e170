---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Clear the list of failed task files
  ansible.builtin.set_fact:
    __converge_failed: []

- name: Run the task file of each event
  ansible.builtin.include_tasks: hooks/event.yml
  loop: "{{ __converge_events }}"
  loop_control:
    loop_var: converge_event
    label: "{{ converge_event.event }} {{ converge_event.node or converge_event.after }}"

- name: Fail if a task file failed
  ansible.builtin.fail:
    msg: "topology '{{ __converge_name }}': {{ __converge_failed | join('; ') }}. All other events were told, and converge_result has the result"
  when: __converge_failed | length > 0
