---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.yml
- name: Post the event to the chat
  ansible.builtin.uri:
    url: "{{ chat_webhook }}"
    method: POST
    body_format: json
    body: {text: "{{ converge_event.text | replace('<', '&lt;') }}"}  # no markup, such as <!channel>
    status_code: [200, 201, 202, 204]
  when: converge_event.event is match('trouble_|left|came_back|held|events_dropped|test')
  no_log: true  # the URL is a secret
  vars: {ansible_become: false}
