---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Reconcile the topology until a task is needed
  selfheal.cluster.role_step:
    step: next
    data:
      log: "{{ __converge_log }}"
      learned: "{{ __converge_next.learned | default([]) }}"
      inspect: "{{ __converge.is_read_only }}"
  register: __converge_next

- name: Perform the step
  ansible.builtin.include_tasks: "task_files/{{ __converge_step_files[__converge_next.step | default('fail')] }}.yml"
  vars:
    __converge_step_files: {discover: discover, list: list, connect: apply, disconnect: apply, end: finish, fail: finish}

- name: Continue with the next step
  ansible.builtin.include_tasks: task_files/next_step.yml
  when: __converge_next.step | default('fail') not in ['end', 'fail']
