---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Wait before querying the source again
  ansible.builtin.wait_for:
    timeout: "{{ __converge_next.pause | round(0, 'ceil') | int }}"
  vars:
    ansible_become: false
  check_mode: false
  when: __converge_next.pause > 0

- name: Discover the desired nodes
  selfheal.cluster.nodes_info:
    attempt: "{{ __converge_next.attempt }}"
  register: __converge_listing
  vars:
    __converge_own_task: true
  # The reconciler decides what a failed discovery means. During a confirmation it cancels only the prune.
  failed_when: false

- name: Record the discovery
  ansible.builtin.set_fact:
    __converge_log: "{{ __converge_log + [{'step': 'discover', 'listing': __converge_discovery}] }}"
  vars:
    __converge_discovery: >-
      {{ __converge_listing | dict2items
         | selectattr('key', 'in', ['nodes', 'status', 'reasons', 'still_running', 'answers', 'notes']) | items2dict
         if __converge_listing.status is defined
         else {'nodes': [], 'status': 'failed', 'reasons': [__converge_listing.msg | default('the module nodes_info returned no result')]} }}
