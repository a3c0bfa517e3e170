---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Create the parent of all schedules' directories
  ansible.builtin.file:
    path: "{{ __schedule_directory | dirname }}"
    state: directory
    owner: root
    mode: "0755"

# Root owns it. A user who could plant a symlink here could redirect root's next write.
- name: Create the directory of the schedule
  ansible.builtin.file:
    path: "{{ __schedule_directory }}"
    state: directory
    owner: root
    mode: "{{ '0700' if __schedule_user == 'root' else '0711' }}"

- name: Copy the inventories and their sources
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ __schedule_directory }}/{{ item | basename }}"
    owner: "{{ __schedule_user }}"
    mode: "0600"
  # An inventory may contain a plain-text secret
  diff: false
  loop: "{{ __schedule_sources.copied.values() | list + __schedule_inventory_files }}"
  register: __schedule_inventories_copied

- name: Write the secrets
  ansible.builtin.copy:
    content: "{{ schedule_secrets[item] }}"
    dest: "{{ __schedule_directory }}/{{ item }}.secret"
    owner: "{{ __schedule_user }}"
    mode: "0600"
  diff: false
  no_log: true
  loop: "{{ schedule_secrets.keys() | list }}"
  register: __schedule_secrets_written

- name: Remove inventories, sources and secrets that are no longer listed
  ansible.builtin.file:
    path: "{{ __schedule_directory }}/{{ item }}"
    state: absent
  loop: >-
    {{ __schedule_facts.files | select('search', '[.](secret|cfg|ya?ml)$|^run$')
       | union(__schedule_facts.files | intersect(__schedule_facts.sources + ['.sources']))
       | difference(__schedule_inventory_names + __schedule_sources.copied | list + (['.sources'] if __schedule_sources.copied else []))
       | difference(['run'] if schedule_backend == 'cron' else [])
       | difference(['ansible.cfg'] if __schedule_config | bool else [])
       | difference(schedule_secrets.keys() | map('regex_replace', '$', '.secret')) }}
  register: __schedule_removed

# A source may have any name, so only this list distinguishes it from a file that the user put there
- name: Record the names of the sources
  ansible.builtin.copy:
    content: "{{ __schedule_sources.copied | sort | join('\n') }}\n"
    dest: "{{ __schedule_directory }}/.sources"
    owner: root
    mode: "0600"
  when: __schedule_sources.copied | length > 0
