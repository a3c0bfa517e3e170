---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that cron supports the interval
  ansible.builtin.assert:
    that:
      - __schedule_cron_seconds % 60 == 0
      - (__schedule_cron_seconds / 60) | int in __schedule_cron_times
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_interval: cron cannot start a job every {{ __schedule_interval }} seconds. It
      supports intervals of {{ __schedule_cron_times.keys() | map('string') | join(', ') }} minutes. The backend systemd
      supports any interval.
  vars:
    __schedule_cron_seconds: "{{ __schedule_interval }}"

- name: Check that the host has cron, flock and timeout
  ansible.builtin.assert:
    that: __schedule_facts.lacks | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_backend: {{ inventory_hostname }} lacks {{ __schedule_facts.lacks | join(' and
      ') }}. Install cron (or cronie), util-linux and coreutils there.

- name: Check that ansible-playbook finds the playbook
  ansible.builtin.include_tasks: host/programs.yml
