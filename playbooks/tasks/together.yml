---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Work on them, and let the report be written also where that fails
  block:
    - name: All topologies at once
      selfheal.cluster.together:
        module: "{{ __playbook_module }}"
        topologies: "{{ ansible_play_hosts }}"
        each: "{{ __playbook_each | default(omit) }}"
        node: "{{ __playbook_node | default(omit, true) }}"
      # With run_once, an unreachable first host ends the play for all hosts. That is why the connection is local.
      run_once: true
      register: converge_result
      # What the first host says of itself, or ansible.cfg of one task, is not for all of them
      become: false
      timeout: 0
      vars:
        ansible_connection: local
        ansible_become: false

  rescue:
    - name: Keep the reason of the failure
      ansible.builtin.set_fact:
        converge_failure: "{{ ansible_failed_result.msg | default('the task failed', true) }}"

# A task that is left out for each of a thousand hosts takes longer than all of them did
- name: Leave it at that where no topology needs tasks of its own
  ansible.builtin.meta: end_play
  when: converge_result.unfinished | default(ansible_play_hosts) | length == 0
