# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: membership_step
  short_description: Internal - compute the next step of the role converge with task files
  version_added: 0.1.0
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For P(selfheal.cluster.converge#role) only. It may change in any release.
    - It makes the rounds of M(selfheal.cluster.membership) possible where task files replace a driver. The role keeps a
      log of what its tasks have done, and this filter computes the next step from it.
    - The result depends on the log and on what was learned alone. At the end of a run the filter also shows the
      warnings.
  options:
    _input:
      description:
        - The steps so far, a list of dictionaries, each with the C(step).
        - The step C(discover) has C(listing), the result of M(selfheal.cluster.nodes_info).
        - The step C(list) has C(views), C(unreachable) and C(down), or C(problem) if it failed.
        - The steps C(connect) and C(disconnect) have C(problems), for each action the reason why it failed, or none.
      type: list
      elements: dict
      required: true
    strategy:
      description:
        - The same as O(selfheal.cluster.membership#module:strategy).
      type: str
      required: true
    config:
      description:
        - The same as O(selfheal.cluster.membership#module:config).
      type: dict
      default: {}
    topology:
      description:
        - The name of the topology, for messages.
      type: str
      default: default
    policy:
      description:
        - The same as O(selfheal.cluster.membership#module:policy).
      type: dict
      default: {}
    facts:
      description:
        - Facts about the cluster, C(reversible) and C(transitive). The default of each is V(false).
      type: dict
      default: {}
    max_rounds:
      description:
        - The same as O(selfheal.cluster.membership#module:max_rounds).
      type: int
      default: 5
    memory:
      description:
        - The same as O(selfheal.cluster.membership#module:memory).
      type: str
    paused_until:
      description:
        - The same as O(selfheal.cluster.membership#module:paused_until).
      type: str
    watch:
      description:
        - The topology's option of that name. V(true) gives a warning, since task files make a single run.
      type: str
    learned:
      description:
        - What the step before has returned under this name.
      type: list
      elements: raw
      default: []
    fail_on:
      description:
        - As O(selfheal.cluster.membership#module:fail_on).
      type: list
      elements: str
      default: []
    full:
      description:
        - The same as O(selfheal.cluster.membership#module:full).
      type: bool
      default: false
    check_mode:
      description:
        - Whether the run must change nothing.
      type: bool
      default: false
    inspect:
      description:
        - Whether to read only, as M(selfheal.cluster.membership_info) does.
      type: bool
      default: false

EXAMPLES: |
  - name: Compute the next step
    ansible.builtin.set_fact:
      next: "{{ log | selfheal.cluster.membership_step(strategy='static', config={'nodes': ['web1', 'web2']}) }}"

RETURN:
  _value:
    description:
      - C(step), one of C(discover), C(list), C(connect), C(disconnect), C(end) and C(fail).
      - For C(discover) and C(list) the C(pause) in seconds before it; for C(discover) the C(attempt), for C(list) the
        C(nodes), for C(connect) and C(disconnect) the C(actions). For all four what was C(learned) of the memory so far.
      - For C(end) and C(fail) the C(result), as M(selfheal.cluster.membership) or M(selfheal.cluster.membership_info)
        returns it, without C(timings). For C(fail) also the C(msg).
    type: dict
    sample:
      step: discover
      attempt: 0
      pause: 0
