---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Gather facts about the host
  ansible.builtin.import_tasks: ../host/probe.yml

- name: Check the host and write the cron job's files
  vars:
    __schedule_user: "{{ __schedule_cron_user }}"
  block:
    - name: Check the programs
      ansible.builtin.import_tasks: ../host/programs.yml

    - name: Try the project before anything changes
      ansible.builtin.include_tasks: host/trial.yml
      when: __schedule_has_trial

    # Before the script is replaced, because the new script cannot run without its log
    - name: Create the log file
      ansible.builtin.file: &log
        path: "{{ schedule_cron_log }}"
        state: touch
        # Do not let root change the owner of the target of a symlink that the user planted
        follow: false
        access_time: preserve
        modification_time: preserve
        owner: "{{ __schedule_cron_user }}"
        mode: "0640"
      when: schedule_cron_log is defined and schedule_cron_log | dirname != __schedule_home

    - name: Take over from systemd, or from another user
      ansible.builtin.include_tasks: cron/take_over.yml
      vars: &script
        __schedule_own_files:
          run: "{{ lookup('ansible.builtin.template', 'cron/run.j2') }}"
      when: __schedule_own_units | length > 0 or __schedule_facts.owner | difference([__schedule_cron_user]) | length > 0

    # Write the script before the home directory, because removal cleans up the home directory only if the script exists
    - name: Install the project, the secrets and the script that cron starts
      selfheal.cluster.schedule_files:
        directory: "{{ __schedule_directory }}"
        owner: "{{ __schedule_cron_user }}"
        files: "{{ __schedule_contents }}"
        prune: true
        lock: "{{ __schedule_home }}/lock"
        lock_timeout: "{{ __schedule_deadline + 60 }}"
      vars: *script

- name: Publish the schedule's topologies
  ansible.builtin.import_tasks: ../host/publish.yml
  vars:
    __schedule_notice_owner: "{{ __schedule_cron_user }}"

- name: Create the parent of all schedules' home directories
  ansible.builtin.file:
    path: "{{ __schedule_home | dirname }}"
    state: directory
    owner: root
    mode: "0755"

- name: Create the schedule's home directory
  ansible.builtin.file:
    path: "{{ __schedule_home }}"
    state: directory
    owner: "{{ __schedule_cron_user }}"
    mode: "0700"

- name: Create a log file in the schedule's home directory
  ansible.builtin.file: *log
  when: schedule_cron_log is defined and schedule_cron_log | dirname == __schedule_home

- name: Write the cron job
  ansible.builtin.template:
    src: cron/job.j2
    dest: "{{ __schedule_cron_file }}"
    owner: root
    mode: "0644"
