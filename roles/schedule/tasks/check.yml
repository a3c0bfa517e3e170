---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that there are inventories
  ansible.builtin.assert:
    that: schedule_inventories | length > 0
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_inventories: is empty. List at least one file that ends in .cluster.yml"
  when: schedule_backend != 'awx'

- name: Check that the durations are not zero
  ansible.builtin.assert:
    that: __schedule_zero | length == 0
    quiet: true
    fail_msg: "{{ __schedule_subject }}: {{ __schedule_zero | join(', ') }}: must be more than 0"
  vars:
    __schedule_zero: >-
      {{ __schedule_durations | dict2items | selectattr('value', 'eq', 0) | map(attribute='key') | reject('search', '_awx_') }}

- name: Check that the backend supports loops
  ansible.builtin.assert:
    that: not __schedule_loops or schedule_backend in ['systemd', 'kubernetes']
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_loop: the backend {{ schedule_backend }} does not support loops. Remove
      schedule_loop, or use the backend systemd or kubernetes.

- name: Check the value of schedule_watch
  ansible.builtin.assert:
    that: schedule_watch | string | lower in ['auto', 'true', 'false', 'yes', 'no', 'on', 'off', '1', '0']
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_watch: {{ schedule_watch }} is not auto, true or false"

- name: Check that schedule_watch is combined with schedule_loop
  ansible.builtin.assert:
    that: __schedule_watch != 'true' or __schedule_loops
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_watch: only a loop can watch. Set schedule_loop as well."

- name: Check that schedule_make_current has a trial
  ansible.builtin.assert:
    that: __schedule_can_try
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_make_current: needs a trial with systemd, cron or the Kubernetes API. Instead,
      run selfheal.cluster.converge with -e converge_make_current=true, and with the schedule's state.
  when: schedule_make_current | bool

- name: Check each secret
  ansible.builtin.assert:
    that:
      - item is regex('^[A-Za-z_][A-Za-z0-9_]*$')
      - schedule_secrets[item] is string
      - schedule_secrets[item] | length > 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_secrets:
      {{ item ~ ': must be a non-empty string' if item is regex('^[A-Za-z_][A-Za-z0-9_]*$')
         else item ~ ': is not a valid environment variable name' }}
  loop: "{{ schedule_secrets.keys() | list }}"

# AWX has the whole project
- name: Find the files that a run reads
  selfheal.cluster.schedule_step:
    step: find_files
    name: "{{ schedule_name }}"
    inventories: "{{ __schedule_given_inventories }}"
    files: "{{ __schedule_given_files }}"
    has_vault_password: "{{ __schedule_has_vault_password }}"
    loops: "{{ __schedule_loops }}"
  register: __schedule_found
  when: schedule_backend != 'awx'

- name: Check that schedule_test_event has a trial and a hook
  ansible.builtin.assert:
    that: schedule_trial | bool if schedule_backend == 'awx' else __schedule_can_try and 'on_event' in __schedule_project.task_options
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_test_event: needs a trial (see schedule_trial), and a topology with the hook on_event
  when: schedule_test_event | bool

- name: Check the absolute paths of sources, commands and task files
  when: schedule_backend in ['systemd', 'cron'] and __schedule_project.expected | length > 0
  block:
    - name: Look for the sources and commands on the host
      ansible.builtin.stat:
        path: "{{ item }}"
        follow: true
        get_checksum: false
      loop: "{{ __schedule_project.expected | default([]) }}"
      register: __schedule_expected

    - name: Check that the sources and commands exist on the host
      ansible.builtin.assert:
        that: __schedule_missing | length == 0
        quiet: true
        fail_msg: >-
          {{ __schedule_subject }}: {{ inventory_hostname }} lacks {{ __schedule_missing | join(', ') }}, which a topology
          needs. The role does not copy files with absolute paths, so install them first, or use relative paths.
      vars:
        __schedule_missing: "{{ __schedule_expected.results | rejectattr('stat.exists') | map(attribute='item') }}"
