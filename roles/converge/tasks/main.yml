---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Connect missing nodes and prune departed members
  selfheal.cluster.role_step:
    step: start
    module: membership

- name: Run any hooks and task files
  ansible.builtin.include_tasks: rest.yml
  when: __converge.has_tasks
