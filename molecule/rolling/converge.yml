---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Restart the nodes, one at a time
  ansible.builtin.import_playbook: selfheal.cluster.rolling
  vars:
    rolling_tasks: "{{ lookup('ansible.builtin.env', 'MOLECULE_SCENARIO_DIRECTORY') }}/tasks/restart.yml"
    rolling_wait_timeout: 1m
