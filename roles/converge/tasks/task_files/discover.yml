---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The reconciler decides what a failed discovery means. During a confirmation it cancels only the prune.
- name: Discover the desired nodes
  selfheal.cluster.role_step:
    step: call
    module: nodes_info
    into: __converge_listing
    data:
      attempt: "{{ __converge_next.attempt }}"

- name: Record the discovery
  ansible.builtin.set_fact:
    __converge_log: "{{ __converge_log + [{'step': 'discover', 'listing': __converge_discovery}] }}"
  vars:
    __converge_discovery: >-
      {{ __converge_listing | dict2items
         | selectattr('key', 'in', ['nodes', 'status', 'reasons', 'still_running', 'answers', 'notes']) | items2dict
         if __converge_listing.status is defined
         else {'nodes': [], 'status': 'failed', 'reasons': [__converge_listing.msg | default('the module nodes_info returned no result')]} }}
