---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Real nodes, and the DNS server that lists them: see tests/harness/world.py.
setup_world_root: "{{ lookup('ansible.builtin.env', 'ANSIBLE_COLLECTIONS_PATH') }}/ansible_collections/selfheal/cluster"
setup_world_handle: "{{ lookup('ansible.builtin.env', 'OUTPUT_DIR') }}/world.json"
# Each target needs its own state directory, because the targets have different nodes but the same topology name
setup_world_memory: "{{ lookup('ansible.builtin.env', 'OUTPUT_DIR') }}/memory"
setup_world_command: ["{{ ansible_playbook_python }}", -m, tests.harness.world]

# The settings that a topology needs to reach the nodes.
setup_world_facts: "{{ lookup('ansible.builtin.file', setup_world_handle) | from_json }}"
setup_world_nodes: "{{ setup_world_facts.nodes }}"
setup_world_config:
  query: "{{ setup_world_facts.query }}"
  types: [A]
  node_basename: "{{ setup_world_facts.node_basename }}"
  nameservers: "{{ setup_world_facts.nameservers }}"
  timeout: 2
setup_world_driver_config:
  cookie_file: "{{ setup_world_facts.cookie_file }}"
  port: "{{ setup_world_facts.node_port }}"
