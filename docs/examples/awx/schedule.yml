---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# schedule.yml
- name: Schedule an AWX job that converges the clusters every five minutes
  hosts: localhost
  gather_facts: false
  roles:
    - role: selfheal.cluster.schedule
      vars:
        schedule_backend: awx
        schedule_interval: 5m
        schedule_awx_cache: 30m  # only if no file in the project lists the nodes
        schedule_awx_host: https://awx.example.net
        schedule_awx_image: registry.example.net/selfheal:4.0.0-a3
        schedule_awx_project_url: https://git.example.net/clusters.git
        schedule_awx_project_dir: "{{ playbook_dir }}"
        schedule_awx_state_namespace: selfheal-state
        schedule_awx_inventories: [chat.cluster.yml]
        schedule_awx_operations: [status, pause, rolling, remove]
        schedule_secrets:
          CHAT_COOKIE: "{{ lookup('ansible.builtin.file', '/etc/chat/cookie') }}"
