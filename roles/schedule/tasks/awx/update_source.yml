---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Update the inventory source
  awx.awx.inventory_source_update:
    name: "{{ __schedule_awx_source.id }}"
    inventory: "{{ __schedule_awx_ids.inventory }}"
    wait: true
    interval: 1
    timeout: "{{ __schedule_awx_update_timeout }}"
  register: __schedule_awx_update
  changed_when: __schedule_awx_update is changed and not __schedule_is_trial
  failed_when: false

- name: Report or repair a failed update
  when: __schedule_awx_update.msg is defined
  block:
    - name: Fail with the cause from the update's log, unless it only needs a Vault password file
      selfheal.cluster.schedule_step:
        step: explain_source_update
        data:
          update: "{{ __schedule_awx_update }}"
          source: "{{ __schedule_awx_source }}"
      register: __schedule_awx_repair

    # Given an ID as the name, this module would rename the source
    - name: Replace the Vault password file for the inventory source
      awx.awx.inventory_source:
        name: "{{ __schedule_awx_source.name }}"
        inventory: "{{ __schedule_awx_ids.inventory }}"
        source_vars: "{{ __schedule_awx_repair.environment }}"
      changed_when: not __schedule_is_trial

# The repair is offered only once. The condition is not inherited, because the included tasks change it.
- name: Update the repaired inventory source
  ansible.builtin.include_tasks: awx/update_source.yml
  when: __schedule_awx_update.msg is defined
