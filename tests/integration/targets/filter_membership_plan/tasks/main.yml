---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Discover two nodes
  selfheal.cluster.nodes_info:
    strategy: static
    config:
      nodes: [queue@h1, queue@h2]
  register: filter_membership_plan_two

- name: Plan
  ansible.builtin.set_fact:
    filter_membership_plan_join: >-
      {{ filter_membership_plan_two | selfheal.cluster.membership_plan({'queue@h1': [], 'queue@h2': []}, facts=facts, node_basename='queue') }}
    filter_membership_plan_prune: >-
      {{ filter_membership_plan_two | selfheal.cluster.membership_plan(three, facts=facts, node_basename='queue', confirmed=2) }}
    filter_membership_plan_unconfirmed: >-
      {{ filter_membership_plan_two | selfheal.cluster.membership_plan(three, facts=facts, node_basename='queue') }}
    filter_membership_plan_refused: >-
      {{ filter_membership_plan_two | selfheal.cluster.membership_plan(three, facts=facts, node_basename='queue', confirmed=2, policy={'prune': false}) }}
  vars:
    facts: {transitive: true, reversible: true}
    three:
      queue@h1: [queue@h2, queue@h3]
      queue@h2: [queue@h1, queue@h3]
      queue@h3: [queue@h1, queue@h2]

- name: Plan from a plain list, which may be incomplete
  ansible.builtin.debug:
    msg: "{{ filter_membership_plan_two.nodes | selfheal.cluster.membership_plan({}) }}"
  register: filter_membership_plan_list
  ignore_errors: true # noqa: ignore-errors

- name: Check the plans
  ansible.builtin.assert:
    that:
      - filter_membership_plan_join.connect | length == 1
      - filter_membership_plan_join.prune == []
      - not filter_membership_plan_join.converged
      - filter_membership_plan_prune.prune | map(attribute='node') | unique == ['queue@h3']
      - filter_membership_plan_prune.connect == []
      - filter_membership_plan_unconfirmed.prune == []
      - filter_membership_plan_refused.prune == []
      - filter_membership_plan_refused.refused | map(attribute='node') == ['queue@h3']
      - filter_membership_plan_list is failed
