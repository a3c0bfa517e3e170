---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Create the directory of the servers
      ansible.builtin.file:
        path: "{{ redis_directory }}"
        state: directory
        mode: "0700"
    - name: Start the servers that do not run
      ansible.builtin.command:
        cmd: >-
          redis-server --bind {{ item }} --bind-source-addr {{ item }} --protected-mode no --cluster-enabled yes --cluster-node-timeout 5000
          --cluster-config-file {{ item }}.conf --dbfilename {{ item }}.rdb --repl-diskless-sync-delay 0
          --daemonize yes --pidfile {{ redis_directory }}/{{ item }}.pid
        chdir: "{{ redis_directory }}"
        creates: "{{ redis_directory }}/{{ item }}.pid"
      loop: "{{ redis_addresses }}"
    - name: Wait for the servers
      ansible.builtin.wait_for:
        host: "{{ item }}"
        port: 6379
      loop: "{{ redis_addresses }}"
