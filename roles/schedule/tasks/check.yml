---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that there are inventories
  ansible.builtin.assert:
    that: schedule_inventories | length > 0
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_inventories: is empty, name at least one file that ends in .cluster.yml"
  when: schedule_backend != 'awx'

- name: Check each inventory
  ansible.builtin.assert:
    that:
      - item is regex('(^|/)[A-Za-z0-9_.-]*(?i:cluster)\.ya?ml$')
      - item is exists
      - __schedule_inventory_names | select('eq', item | basename) | length == 1
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_inventories: {{ item }}:
      {{ 'its name does not end in cluster.yml, or has other characters than letters, digits, dots, dashes and underscores'
         if item is not regex('(^|/)[A-Za-z0-9_.-]*(?i:cluster)\.ya?ml$')
         else 'there is no such file on the control host'
         if item is not exists
         else 'another one has the same name, and they are copied to one directory' }}
  loop: "{{ __schedule_inventory_files }}"

- name: Check that the times are not zero
  ansible.builtin.assert:
    that: __schedule_zero | length == 0
    quiet: true
    fail_msg: "{{ __schedule_subject }}: {{ __schedule_zero | join(', ') }}: 0 is not more than 0"
  vars:
    __schedule_zero: >-
      {{ __schedule_times | dict2items | selectattr('value', 'eq', 0) | map(attribute='key') | reject('search', '_awx_') }}

- name: Check that the backend can loop
  ansible.builtin.assert:
    that: not __schedule_loops or schedule_backend in ['systemd', 'kubernetes']
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_loop: the backend {{ schedule_backend }} starts runs and keeps none alive; leave schedule_loop out, or use the backend
      systemd or kubernetes

- name: Check the value of schedule_watch
  ansible.builtin.assert:
    that: schedule_watch | string | lower in ['auto', 'true', 'false', 'yes', 'no', 'on', 'off', '1', '0']
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_watch: {{ schedule_watch }} is none of auto, true and false"

- name: Check that a schedule that watches loops
  ansible.builtin.assert:
    that: __schedule_watch != 'true' or __schedule_loops
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_watch: only a process that stays can watch, set schedule_loop as well"

- name: Check each secret
  ansible.builtin.assert:
    that:
      - item is regex('^[A-Za-z_][A-Za-z0-9_]*$')
      - schedule_secrets[item] is string
      - schedule_secrets[item] | length > 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_secrets:
      {{ item ~ ': is empty or no text' if item is regex('^[A-Za-z_][A-Za-z0-9_]*$')
         else item ~ ': is no name of an environment variable' }}
  loop: "{{ schedule_secrets.keys() | list }}"
