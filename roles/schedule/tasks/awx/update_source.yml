---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Update the inventory source and report any failure
  block:
    - name: Update the inventory source
      awx.awx.inventory_source_update:
        name: "{{ __schedule_awx_source.id | string }}"
        inventory: "{{ __schedule_awx_inventory.id | string }}"
        wait: true
        interval: 1
        timeout: "{{ __schedule_awx_update_timeout }}"
      register: __schedule_awx_update
  rescue:
    - name: Fail with the log of the update
      ansible.builtin.include_tasks: awx/failed.yml
      vars:
        __schedule_awx_problem: >-
          schedule_awx_inventories: {{ __schedule_awx_source.name }}: AWX could not read
          {{ 'the topologies' if __schedule_awx_source.name in __schedule_awx_cluster_files
             else 'this inventory. If it has files that are encrypted as a whole, list only the cluster files, which still read it when a job runs' }}
        __schedule_awx_log: inventory_updates
