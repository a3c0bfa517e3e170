---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Run the hooks
  block:
    - name: Start the members that were added
      ansible.builtin.include_tasks: hooks/start_members.yml
      when: __converge_awaiting | length > 0

  always:
    - name: Run the event hooks
      ansible.builtin.include_tasks: hooks/after_run.yml
      when: __converge_events | length > 0 or __converge_has_backlog
