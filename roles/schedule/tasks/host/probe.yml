---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# One script gathers all facts. A module for each fact would add a second to every play.
- name: Gather facts about the host
  ansible.builtin.command:
    argv: "{{ ['sh', '-c', lookup('ansible.builtin.file', 'host/probe.sh'), 'sh'] + __schedule_probe_arguments + __schedule_all_paths }}"
    expand_argument_vars: false
  vars:
    __schedule_probe_arguments:
      - "{{ schedule_ansible_playbook | default('ansible-playbook') }}"
      - "{{ __schedule_marker }}"
      - "{{ __schedule_directory }}"
      - "{{ __schedule_home }}"
      - "{{ schedule_name }}"
    # Include the other backend's files, since the schedule may have used that backend before
    __schedule_all_paths: "{{ __schedule_unit_paths + [__schedule_cron_file] }}"
  register: __schedule_probe
  changed_when: false
  check_mode: false

- name: Check that the role runs as root
  ansible.builtin.assert:
    that: __schedule_facts.user == ['0']
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_backend: the backend {{ schedule_backend }} needs root on {{ inventory_hostname
      }}. Run the playbook with --become, or set become in the play.

# A schedule called ssh must not replace or remove ssh.service.
- name: Check that no unrelated file has the schedule's name
  ansible.builtin.assert:
    that: __schedule_foreign | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_name: {{ __schedule_foreign | join(', ') }} already exists and was not created
      by this role. Choose another name.
  vars:
    __schedule_foreign: "{{ __schedule_facts.foreign | intersect(__schedule_paths) }}"
