---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that systemd is new enough
  ansible.builtin.assert:
    that: __schedule_systemd_version is version('250', '>=')
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_backend: systemd 250 or newer is needed, and {{ inventory_hostname }} has
      {{ 'version ' ~ __schedule_systemd_version if __schedule_systemd_version | int else 'none' }}. Use the backend cron.
  vars:
    __schedule_systemd_version: "{{ __schedule_facts.systemd | first | default('0') }}"

- name: Check that systemd is running
  ansible.builtin.assert:
    that: __schedule_facts.runs == ['systemd'] or not schedule_systemd_start | bool
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_backend: systemd is not running on {{ inventory_hostname }}. Use the backend
      cron, or set schedule_systemd_start to false if you are building an image.

- name: Check that ansible-playbook finds the playbook
  ansible.builtin.include_tasks: host/programs.yml
  vars:
    # A DynamicUser has the same permissions as the user "nobody"
    __schedule_user: "{{ schedule_systemd_user | default('nobody') }}"

- name: Check that the unit can see the programs and collections
  ansible.builtin.assert:
    that: "'ProtectHome' in schedule_systemd_settings or __schedule_systemd_hidden | length == 0"
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_systemd_settings: {{ __schedule_systemd_hidden | join(', ') }} is in a home
      directory, which the unit cannot read. Install it elsewhere, or add 'ProtectHome: read-only' to
      schedule_systemd_settings.
  vars:
    __schedule_systemd_hidden: >-
      {{ (__schedule_facts.programs + (schedule_collections_path | default('')).split(':'))
         | select('match', '/(home|root|run/user)/') | unique }}
