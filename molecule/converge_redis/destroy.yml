---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Destroy
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Stop the servers
      ansible.builtin.command:
        cmd: redis-cli -h {{ item }} shutdown nosave now
        removes: "{{ redis_directory }}/{{ item }}.pid"
      loop: "{{ redis_addresses }}"
    - name: Delete their directory
      ansible.builtin.file:
        path: "{{ redis_directory }}"
        state: absent
