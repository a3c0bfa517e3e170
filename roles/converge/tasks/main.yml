---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Run the role
  ansible.builtin.import_tasks: "{{ 'start.yml' | selfheal.cluster.role_value('checking_hosts') }}"
  vars:
    __converge_entry: on_own_host.yml
