---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the inventory
  awx.awx.inventory:
    name: "{{ __schedule_awx_target.name }}"
    description: "{{ __schedule_awx.mark }}"
    organization: "{{ __schedule_awx_ids.organization }}"
    # If this is omitted, check mode reports a change
    kind: ""
    instance_groups: "{{ omit if __schedule_awx_target.instance_groups is none else __schedule_awx_target.instance_groups }}"
    prevent_instance_group_fallback: "{{ omit if __schedule_awx_target.instance_groups is none else __schedule_awx_target.instance_groups is truthy }}"
  register: __schedule_awx_applied_inventory
  changed_when: __schedule_awx_applied_inventory is changed and not __schedule_is_trial
  when: __schedule_awx_ids.organization != '' and __schedule_awx_target.needs.inventory

- name: Create the sources of the inventory
  ansible.builtin.include_tasks: awx/sources.yml
  when: __schedule_awx_has_sources
