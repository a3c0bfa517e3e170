---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Side effect
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Make a replica lose its data and its identity
      ansible.builtin.command:
        cmd: redis-cli -e -h {{ redis_addresses | last }} cluster reset hard
      changed_when: true
    - name: Wait until the primaries have noticed
      ansible.builtin.command:
        cmd: redis-cli -e -h {{ item }} cluster nodes
      register: redis_nodes
      until: "'noaddr' in redis_nodes.stdout"
      retries: 30
      delay: 1
      changed_when: false
      loop: "{{ redis_addresses[:3] }}"
