---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the cluster
  ansible.builtin.include_tasks: read.yml

- name: Show the cluster and the planned changes
  ansible.builtin.debug:
    msg: "{{ converge_result.picture + [''] + converge_result.reasons + ((__converge_plan or '').splitlines() or __converge_nothing) }}"
  vars:
    __converge_nothing: "{{ ['Nothing to do.'] if converge_result.converged else [] }}"
    __converge_plan: |
      {% for line in converge_result.plan if line.action != 'refuse' %}
      {{ line.action }} {{ line.node }}{{ ' from ' ~ line.observer if line.observer else '' }} ({{ line.reason }})
      {% endfor %}
      {% for line in converge_result.refused %}
      {{ line.action }} {{ line.node }} {{ 'once it is confirmed' if line.reason == 'unconfirmed' else 'is refused (' ~ line.reason ~ ')' }}
      {% endfor %}
