---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Clean up
  hosts: control
  gather_facts: false
  vars:
    schedule_state: absent
  roles:
    - role: selfheal.cluster.schedule
  post_tasks:
    - name: List what is left on the machine
      ansible.builtin.command:
        argv: "{{ world_command + ['tell', world_handle, 'written'] }}"
        chdir: "{{ world_directory }}"
      register: left
      changed_when: false
      delegate_to: localhost

    - name: Check that the role left no files
      ansible.builtin.assert:
        that: left.stdout | from_json | length == 0
        fail_msg: "The role left {{ left.stdout }}"
        quiet: true
