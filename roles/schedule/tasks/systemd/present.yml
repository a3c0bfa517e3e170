---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Gather facts about the host
  ansible.builtin.import_tasks: ../host/probe.yml

- name: Check the programs
  ansible.builtin.import_tasks: ../host/programs.yml
  vars:
    # A DynamicUser has the same permissions as the user "nobody"
    __schedule_user: "{{ __schedule_systemd_user or 'nobody' }}"

- name: Try the project before anything changes
  ansible.builtin.include_tasks: host/trial.yml
  vars:
    __schedule_user: root
  when: __schedule_has_trial and schedule_systemd_start | bool

- name: Check that the files can be installed, before the previous schedule is stopped
  selfheal.cluster.schedule_files: &files
    directory: "{{ __schedule_directory }}"
    owner: root
    files: "{{ __schedule_contents }}"
    lock: "{{ __schedule_directory }}"
  check_mode: true
  changed_when: false
  when: __schedule_has_cron_job or __schedule_switches_unit

- name: Remove the schedule's previous cron job
  ansible.builtin.include_tasks: cron/remove.yml
  when: __schedule_has_cron_job

- name: Stop the previous unit when switching between timer and loop
  ansible.builtin.include_tasks: systemd/stop.yml
  vars:
    __schedule_units_to_stop: ["{{ __schedule_other_unit }}"]
  when: __schedule_switches_unit

- name: Install the project and the secrets
  selfheal.cluster.schedule_files: *files
  register: __schedule_installed

- name: Publish the schedule's topologies
  ansible.builtin.import_tasks: ../host/publish.yml
  vars:
    __schedule_notice_owner: "{{ __schedule_systemd_user or 'root' }}"

- name: Write the units
  ansible.builtin.template:
    src: "systemd/{{ __schedule_item | splitext | last | replace('.', '') }}.j2"
    dest: "/etc/systemd/system/{{ __schedule_item }}"
    owner: root
    mode: "0644"
  loop: "{{ [schedule_name ~ '.service', __schedule_unit] | unique }}"
  loop_control:
    loop_var: __schedule_item
  register: __schedule_units_written

# When the unit starts, systemd moves the directory for a dynamic user, and changes its owner.
- name: Create the state directory, so that runs by hand can use it before the first scheduled run
  ansible.builtin.file:
    path: "/var/lib/{{ __schedule_state }}"
    state: directory
    owner: "{{ __schedule_systemd_user or 'root' }}"
    mode: "0700"
  when: __schedule_facts.state | length == 0

# Only now, because the previous unit may have needed them
- name: Remove the files and secrets that are no longer used
  selfheal.cluster.schedule_files:
    <<: *files
    prune: true
  register: __schedule_removed
  when: __schedule_installed.has_obsolete_files

- name: Remove the timer if the schedule is a loop
  ansible.builtin.file:
    path: "/etc/systemd/system/{{ schedule_name }}.timer"
    state: absent
  when: __schedule_loops

# Check mode writes no unit that systemd could act on. The task that writes the units already reports the change.
- name: Enable and start the unit
  ansible.builtin.systemd_service:
    name: "{{ __schedule_unit }}"
    enabled: true
    state: "{{ omit if not __schedule_starts else 'restarted' if __schedule_is_outdated else 'started' }}"
    daemon_reload: "{{ __schedule_starts and __schedule_is_outdated }}"
  environment:
    SYSTEMD_OFFLINE: "{{ '0' if __schedule_starts else '1' }}"
  when: not ansible_check_mode or __schedule_units_written is not changed
  vars:
    __schedule_starts: "{{ schedule_systemd_start | bool }}"
    # A timer's next run reads the changed files anyway, but a loop read them only when it started
    __schedule_is_outdated: >-
      {{ __schedule_units_written is changed or 'units' in __schedule_facts.outdated
         or __schedule_loops and (__schedule_installed is changed or __schedule_removed is changed or 'files' in __schedule_facts.outdated) }}
