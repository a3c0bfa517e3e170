# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: value_in_text
  short_description: Internal - read a topology's secret from the text of its inventory file
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - The inventory plugin P(selfheal.cluster.nodes#inventory) replaces each plain-text secret with a call to this
      filter, so that C(ansible-inventory) prints no secrets. The filter may change in any release.
  options:
    _input:
      description: The text of the file.
      type: str
      required: true
    topology:
      description: The name of the topology.
      type: str
      required: true
    option:
      description: The topology's option, such as C(driver_config).
      type: str
      required: true
    key:
      description: The key within that option, such as C(cookie), or the position in a list.
      type: raw
      required: true
EXAMPLES: |
  ---
  - name: Read the cluster with the cookie of the file
    selfheal.cluster.membership_info:
      strategy: static
      config:
        nodes: [app@10.0.0.1]
      driver_config:
        cookie: "{{ lookup('ansible.builtin.file', topology_file) | selfheal.cluster.value_in_text('chat', 'driver_config', 'cookie') }}"
RETURN:
  _value:
    description: The value as it is written in the file.
    type: raw
    sample: a secret
