---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the cluster
  ansible.builtin.include_tasks: read.yml

- name: Show the cluster and the planned changes
  ansible.builtin.debug:
    msg: "{{ converge_result | selfheal.cluster.role_value('result_text') }}"
  when: converge_result is not failed and converge_result is reachable
