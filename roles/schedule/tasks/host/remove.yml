---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# With the last schedule, the shared parent directory is removed too
- name: Remove the files of the schedule
  ansible.builtin.file:
    path: "{{ __schedule_directory | dirname if __schedule_directory | dirname in __schedule_facts.last else __schedule_directory }}"
    state: absent

- name: Remove the public files, and the files of an interrupted trial
  ansible.builtin.file:
    path: "{{ __schedule_item }}"
    state: absent
  loop: "{{ [__schedule_record, __schedule_notices] + __schedule_facts.trial }}"
  loop_control:
    loop_var: __schedule_item
