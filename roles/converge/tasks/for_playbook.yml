---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The playbook converge has checked the options, and may have run the module too.
- name: Connect missing nodes and prune departed members
  selfheal.cluster.role_step:
    step: start
    module: membership
    has_run: "{{ __playbook_run.pending[inventory_hostname] | default('run') != 'run' }}"
    is_delivered: "{{ __playbook_run.pending[inventory_hostname] | default('') == 'other_hooks' }}"

- name: Run any hooks and task files
  ansible.builtin.include_tasks: rest.yml
  when: __converge.has_tasks
