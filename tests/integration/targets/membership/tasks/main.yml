---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Test connects, failed discoveries and prunes
  module_defaults:
    selfheal.cluster.membership:
      topology: chat
      strategy: dns
      config: "{{ setup_world_config }}"
      driver_config: "{{ setup_world_driver_config }}"
      memory: "{{ setup_world_memory }}"
      policy: {max_prune: "1", confirmation_interval: 0, absent_for: 0}
  block:
    - name: Connect the nodes, and check that a second run changes nothing
      ansible.builtin.include_tasks: connect.yml

    - name: Check that a failed discovery removes no member
      ansible.builtin.include_tasks: failed_discovery.yml

    - name: Prune within the limits of the policy
      ansible.builtin.include_tasks: prune.yml
