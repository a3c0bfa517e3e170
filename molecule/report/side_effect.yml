---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Heal the cluster without the collection
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Connect the nodes to each other
      ansible.builtin.command:
        argv: "{{ world_command + ['tell', world_handle, 'join'] }}"
        chdir: "{{ world_directory }}"
      changed_when: true
