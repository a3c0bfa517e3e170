---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check the options, and find the files that a run reads
  selfheal.cluster.schedule_step:
    step: prepare
  register: __schedule_found
  vars:
    __schedule_is_present: "{{ schedule_state == 'present' }}"
    __schedule_zero: >-
      {{ __schedule_durations | dict2items | selectattr('value', 'eq', 0) | map(attribute='key') | reject('search', '_awx_') }}
    __schedule_bad_names: "{{ schedule_secrets | reject('regex', '^[A-Za-z_][A-Za-z0-9_]*$') }}"
    __schedule_bad_secrets: >-
      {{ schedule_secrets | dict2items | rejectattr('value', 'string') | map(attribute='key')
         + schedule_secrets | dict2items | selectattr('value', 'eq', '') | map(attribute='key') }}
    __schedule_checks:
      - if: schedule_name | string is not regex('^[a-z0-9]([a-z0-9-]{0,50}[a-z0-9])?$')
        then: >-
          schedule_name: must be 1 to 52 lower-case letters, digits and dashes, with a letter or digit at each end. It is
          used in the names of units, files and Kubernetes objects.
      - if: __schedule_durations.values() | select('string') | length > 0
        then: "{{ __schedule_durations.values() | select('string') | join('; ') }}"
      - if: __schedule_is_present and schedule_backend != 'awx' and schedule_inventories | length == 0
        then: "schedule_inventories: is empty. List at least one file that ends in .cluster.yml"
      - if: __schedule_is_present and __schedule_zero | length > 0
        then: "{{ __schedule_zero | join(', ') }}: must be more than 0"
      - if: __schedule_is_present and __schedule_loops and schedule_backend not in ['systemd', 'kubernetes']
        then: >-
          schedule_loop: the backend {{ schedule_backend }} does not support loops. Remove schedule_loop, or use the backend
          systemd or kubernetes.
      - if: __schedule_is_present and schedule_watch | string | lower not in __schedule_auto_or_boolean
        then: "schedule_watch: {{ schedule_watch }} is not auto, true or false"
      - if: __schedule_is_present and __schedule_watch == 'true' and not __schedule_loops
        then: "schedule_watch: only a loop can watch. Set schedule_loop as well."
      - if: __schedule_is_present and __schedule_bad_names | length > 0
        then: "schedule_secrets: {{ __schedule_bad_names | first }}: is not a valid environment variable name"
      - if: __schedule_is_present and __schedule_bad_secrets | length > 0
        then: "schedule_secrets: {{ __schedule_bad_secrets | first }}: must be a non-empty string"
      - if: schedule_backend == 'kubernetes' and schedule_kubernetes_namespace is undefined
        then: "schedule_kubernetes_namespace: is required by the backend kubernetes"
      - if: >-
          schedule_backend == 'kubernetes'
          and (schedule_kubernetes_namespace is boolean or schedule_kubernetes_namespace | string is not regex('^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'))
        then: "schedule_kubernetes_namespace: {{ schedule_kubernetes_namespace | to_json }} is not a valid namespace name"

- name: Create or remove the schedule
  ansible.builtin.include_tasks: "{{ 'stop_at_failure.yml' if __schedule_found.ignores_errors else __schedule_tasks }}"
  when: __schedule_found is not failed

- name: Record the schedule on the controller, and show where its job and output are
  selfheal.cluster.schedule_step:
    step: finish
    data:
      text: "{{ lookup('ansible.builtin.template', schedule_backend ~ '/summary.j2') if schedule_state == 'present' else '' }}"
  when: not ansible_check_mode and __schedule_found is not failed
