---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Find the topology, and validate its hook, task file and loop options
  selfheal.cluster.playbook_step:
    step: check_options
    data: "{{ role_path }}/tasks/{{ __converge_entry }}"
  register: converge_result
- name: Work on the topology
  ansible.builtin.include_tasks: "{{ 'in_other_play.yml' if converge_result.place is defined else __converge_entry }}"
