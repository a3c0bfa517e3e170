---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# verdict.yml
- name: Call the webhook
  ansible.builtin.uri:
    url: https://hooks.example.net/clusters
    method: POST
    body_format: json
    body:
      text: "{{ inventory_hostname }}: {{ converge_event.after }} (was {{ converge_event.before }})"
      unreachable: "{{ converge_result.unreachable_nodes.keys() | list }}"
    status_code: [200, 201, 202, 204]
  register: response
  until: response is succeeded
  retries: 5
  delay: 2
