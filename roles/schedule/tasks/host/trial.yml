---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The trial has its own copy of the files, so that a failure leaves the installed schedule as it is.
- name: Try the project
  vars:
    __schedule_is_trial: true
    __schedule_own_files: >-
      {{ {'run': lookup('ansible.builtin.template', 'cron/run.j2')} if schedule_backend == 'cron'
         else {'.trial.service': lookup('ansible.builtin.template', 'systemd/service.j2')} }}
  block:
    - name: Copy the project for the trial
      selfheal.cluster.schedule_files:
        directory: "{{ __schedule_trial_directory }}"
        owner: "{{ __schedule_user }}"
        files: "{{ __schedule_contents }}"
        prune: true
      changed_when: false

    - name: Run status as the schedule will
      ansible.builtin.command:
        argv:
          - sh
          - -c
          - "{{ lookup('ansible.builtin.file', 'host/trial.sh') }}"
          - sh
          - "{{ __schedule_trial_directory }}"
          - "{{ schedule_backend }}"
          - "{{ __schedule_user if schedule_backend == 'cron' else schedule_name ~ '.trial.service' }}"
        expand_argument_vars: false
      register: __schedule_trial_run
      changed_when: false
      failed_when: false

    - name: Show the result of the trial
      selfheal.cluster.schedule_step:
        step: show_trial
        data:
          uses_ssh: false
          output: "{{ __schedule_trial_run.stdout | default('') }}"
          obstacle: "{{ __schedule_trial_run.stderr | default(__schedule_trial_run.msg) }}"
          consequence: Nothing was changed on {{ inventory_hostname }}.{{ __schedule_vault_hint }}
      register: __schedule_trial_verdict
