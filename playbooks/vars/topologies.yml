---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Ansible parses a file of vars_files again for each host and task, so keep this one and the role's vars/main.yml small.
# What came of each topology, once all are worked on. A line that a task prints for each host would be one too many for each that is well
__playbook_report: "{{ groups['topologies'] | default([]) | selfheal.cluster.report_hosts(hostvars | default({})) }}"

check_allow: []
__playbook_allowed: "{{ (check_allow.split(',') if check_allow is string else check_allow) | map('trim') | select }}"
__playbook_checked: "{{ groups['topologies'] | default([]) | selfheal.cluster.report_hosts(hostvars | default({}), __playbook_allowed) }}"
