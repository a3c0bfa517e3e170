---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Run the job as cron would
  hosts: control
  gather_facts: false
  tasks:
    - name: Read the job
      ansible.builtin.slurp:
        path: /etc/cron.d/selfheal
      register: job

    - name: Run the job's command with cron's user and environment
      ansible.builtin.command:
        argv: "{{ as_cron + ['sh', '-c', line | regex_replace('^[*] [*] [*] [*] [*] nobody ', '')] }}"
      changed_when: true
      vars:
        line: "{{ (job.content | b64decode).splitlines() | last }}"
        as_cron:
          [setpriv, --reuid=nobody, --regid=nogroup, --clear-groups, env, -i, LOGNAME=nobody, HOME=/, SHELL=/bin/sh, "PATH=/usr/bin:/bin"]

- name: Verify the cluster
  ansible.builtin.import_playbook: ../shared/verify.yml
