---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Prepare
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Write the inventory file
      ansible.builtin.template:
        src: app.cluster.yml.j2
        dest: "{{ schedule_inventories | first }}"
        mode: "0600"
