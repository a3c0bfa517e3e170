---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# A loop is one task, so it starts this playbook to run the hook on_event.
- name: Run the hook on_event
  hosts: "{{ __event.host | default('topologies') }}"
  gather_facts: false
  strategy: ansible.builtin.linear
  vars_files: ["{{ __event.mailbox }}/play.yml"]
  tasks:
    - name: Run the hook for each event
      ansible.builtin.import_tasks: ../tasks/next_event.yml
