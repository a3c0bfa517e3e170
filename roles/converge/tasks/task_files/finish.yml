---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Set converge_result
  ansible.builtin.set_fact:
    converge_result: "{{ __converge_next.result | default(__converge_next) | combine(__converge_problem) }}"
  vars:
    __converge_problem: "{{ {'failed': true, 'msg': __converge_next.msg} if __converge_next.step | default('') == 'fail' else {} }}"

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ __converge_next.reported | default(converge_result) | selfheal.cluster.role_value('role_result', __converge.name, ansible_check_mode) }}"
  when: __converge.is_shown and converge_result is not failed
