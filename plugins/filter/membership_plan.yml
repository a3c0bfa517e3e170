# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: membership_plan
  short_description: Plan the connects and prunes that would reconcile a cluster
  version_added: 1.0.0
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - The planner of M(selfheal.cluster.membership) as a pure function. Use it with your own tasks that connect and
      prune.
    - The input is the result of a discovery, not a list of names. A failed discovery is an error. A partial discovery
      allows connects but no prunes.
  positional: views
  options:
    _input:
      description:
        - The result of M(selfheal.cluster.nodes_info), a dictionary with C(nodes), C(status) and C(reasons).
      type: dict
      required: true
    views:
      description:
        - The list of peers of each member that responded, keyed by member name.
      type: dict
      default: {}
    down:
      description:
        - The peers that each member reports as unreachable, keyed by member name. These peers may also appear in
          O(views).
      type: dict
      default: {}
    holds:
      description:
        - The names of the data that each member holds, keyed by member name. With the fact C(joins_alone), connecting
          the member would delete this data.
      type: dict
      default: {}
    unreachable:
      description:
        - The reason why each unreachable node did not respond, keyed by node name.
      type: dict
      default: {}
    policy:
      description:
        - The limits on the plan, with the keys and defaults of O(selfheal.cluster.membership#module:policy).
        - The filter sees only one discovery, so with C(absent_for) above 0 every prune is refused (C(not_yet)). The
          value 0 declares that every answer of the source lists all nodes.
        - A live member of a mesh is a C(guest) and stays, because the filter cannot know whether the source has ever
          listed it. To prune it, set C(prune_live=true), and for a C(generated) discovery also C(absent_for=0).
      type: dict
      default: {}
    facts:
      description:
        - How the cluster behaves. Each key is a boolean and defaults to V(false).
        - C(reversible) - a pruned live member can be connected again.
        - C(transitive) - one connect between two islands merges them.
        - C(exclusive) - a member that lacks a link must leave and rejoin.
        - C(prune_needs_answer) - a node can be pruned safely only by a call on that node itself.
        - C(prune_spreads) - when one member removes a node, every member of its island does.
        - C(joins_alone) - a connect moves a single node into the observer's island and deletes that node's data. Only
          nodes that have no peers and are not in O(holds) are then connected, all to the same island. Each member must
          list the full membership in O(views) and O(down). If two members disagree, no node is connected or pruned.
        - C(comes_back) - a pruned node becomes a member again if it starts with its stored data. The C(detail) of the
          prune warns about this.
      type: dict
      default: {}
    node_basename:
      description:
        - Sets the default scope of the O(policy) to C(<node_basename>@*). With neither a scope nor a basename, nothing
          is pruned.
      type: str
    include_not_ready:
      description:
        - Whether nodes that are not ready are connected too.
      type: bool
      default: false
    authoritative:
      description:
        - Whether the source of the discovery can list every node.
      type: bool
      default: true
    confirmed:
      description:
        - How many consecutive complete discoveries listed the same nodes as the input. V(true) means as many as the
          O(policy) requires.
        - To confirm a discovery, call M(selfheal.cluster.nodes_info) again with
          O(selfheal.cluster.nodes_info#module:attempt=1), and use that result as the input. With
          O(selfheal.cluster.nodes_info#module:strategy=kubernetes) the result also contains C(still_running), the
          unlisted pods that are still running and are therefore not pruned.
      type: raw
      default: 1
    topology:
      description:
        - The name of the topology, for messages.
      type: str
      default: default

EXAMPLES: |
  - name: Discover
    selfheal.cluster.nodes_info:
      topology: shop
      strategy: dns
      config:
        query: shop.example.net
        node_basename: shop
    register: desired

  - name: Plan, with views that other tasks have read
    ansible.builtin.set_fact:
      plan: >-
        {{ desired | selfheal.cluster.membership_plan(views, node_basename='shop', facts={'transitive': true}) }}

  - name: Connect by other means
    ansible.builtin.command:
      argv: [shop-ctl, join, "{{ item.observer }}", "{{ item.node }}"]
    loop: "{{ plan.connect }}"
    changed_when: true

RETURN:
  _value:
    description:
      - C(connect) and C(prune), each a list of dictionaries with C(observer), C(node), C(reason) and C(detail).
      - C(keep), the nodes that stay although discovery does not list them, a list of dictionaries with C(node), C(reason)
        and C(detail).
      - C(refused), the actions that are necessary and not allowed, a list of dictionaries with C(node), C(action),
        C(reason) and C(detail).
      - C(islands), the names in each island, and C(converged), whether nothing is left to do.
    type: dict
    sample:
      connect:
        - observer: shop@10.0.0.1
          node: shop@10.0.0.3
          reason: missing
          detail: shop@10.0.0.1 does not list it
      prune: []
      keep: []
      refused: []
      islands: [[shop@10.0.0.1, shop@10.0.0.2], [shop@10.0.0.3]]
      converged: false
