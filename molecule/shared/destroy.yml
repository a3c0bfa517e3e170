---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Destroy
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Stop the nodes and the DNS server
      ansible.builtin.command:
        argv: "{{ world_command + ['stop', world_handle] }}"
        chdir: "{{ world_directory }}"
        removes: "{{ world_handle }}"
