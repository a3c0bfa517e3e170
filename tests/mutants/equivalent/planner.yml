# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Mutants in _planner that need no test, each with its reason. See "Mutation tests" in tests/README.md.
---
- file: _planner/evidence.py
  function: merge_partial_discoveries
  original: return _merge_discoveries(discoveries, min(before - later), min(later - before))
  mutated: return _merge_discoveries(discoveries, max(before - later), min(later - before))
  reason: Wording only. Any node of the difference is a valid example.
- file: _planner/evidence.py
  function: merge_partial_discoveries
  original: return _merge_discoveries(discoveries, min(before - later), min(later - before))
  mutated: return _merge_discoveries(discoveries, min(before - later), max(later - before))
  reason: Wording only. Any node of the difference is a valid example.
- file: _planner/gates.py
  function: ChangeBlockers.refuse_action_if_blocked
  original: 'if action.kind == CONNECT and self.recent_connects.get(action.node, 0) >= (1 if action.rejoin else 2):'
  mutated: 'if action.kind == CONNECT and self.recent_connects.get(action.node, -1) >= (1 if action.rejoin else 2):'
  reason: The defaults -1 and 0 are both below either limit.
- file: _planner/harm.py
  function: find_lost_links
  original: lacking = sorted(name for name in staying if staying - views[name].connected_peers - {name})
  mutated: lacking = sorted(name for name in staying if True)
  reason: The filter only saves time. Each pair is checked again below.
- file: _planner/obstacles.py
  function: explain_obstacles
  original: 'if not refused:'
  mutated: 'if False:'
  reason: The early return only saves time. Without refusals, the code below returns an equal plan and no override.
- file: _planner/obstacles.py
  function: _Trial.__init__
  original: self._is_allowed = False
  mutated: self._is_allowed = True
  reason: Every caller runs find_obstacles, which sets the value, before build_override reads it.
- file: _planner/obstacles.py
  function: _Trial._override
  original: 'if refusal.reason == Reason.NO_ANSWER and table and entry and entry.is_unconfirmed:'
  mutated: 'if refusal.reason == Reason.NO_ANSWER and True and entry and entry.is_unconfirmed:'
  reason: There is an entry only if there is a table. The check is for mypy.
- file: _planner/plan.py
  function: plan
  original: 'if gates.holds:'
  mutated: 'if True:'
  reason: The check only saves time. Without holds, each action is returned unchanged.
- file: _planner/plan.py
  function: _plan_connects
  original: 'if gates.holds or gates.broken_paths or gates.withheld:'
  mutated: 'if True:'
  reason: The check only saves a second plan. Without these gates, no node is kept out.
- file: _planner/plan.py
  function: plan
  original: 'if undesired_members(discovery, observation):'
  mutated: 'if True:'
  reason: Without an undesired member, prune_actions yields nothing.
- file: _planner/prune.py
  function: prune_actions
  original: unidentified = observation.unreachable.keys() - observation.responding_or_linked_nodes if undesired else set()
  mutated: unidentified = observation.unreachable.keys() - observation.responding_or_linked_nodes if True else set()
  reason: The check only saves time. The aliases are read only for undesired members.
- file: _planner/candidates.py
  function: undesired_members
  original: 'if not others:'
  mutated: 'if False:'
  reason: The early return only saves time. The code below returns a subset of the empty set.
- file: _planner/prune.py
  function: _is_replaced
  original: 'if not (table and entry) or entry.state != DEAD or entry.voter or entry.sole_replicas:'
  mutated: 'if not (True and entry) or entry.state != DEAD or entry.voter or entry.sole_replicas:'
  reason: There is an entry only if there is a table. The check is for mypy.
- file: _planner/prune.py
  function: _refuse_if_over_prune_limits
  original: 'if not candidates:'
  mutated: 'if False:'
  reason: The early return only saves time. The result is applied only to candidates.
- file: _planner/prune.py
  function: _names_reported_by_desired_nodes
  original: return frozenset(why.answers_as for why in failures if why and why.answers_as)
  mutated: return frozenset(why.answers_as for why in failures if why and True)
  reason: The set would also hold None, which is no name of a member.
- file: _planner/separation.py
  function: find_nodes_to_keep_out
  original: on_trial = min(island) if separating else on_trial
  mutated: on_trial = max(island) if separating else on_trial
  reason: Wording only. Any node of the island can stand for it in the message.
- file: _planner/plan.py
  function: _describe_unused_address_family
  original: 'if not any(f"{one[:-2]} AAAA" in questions for one in questions if one.endswith(" A")):'
  mutated: 'if not any(f"{one[:-2]} AAAA" in questions for one in questions if True):'
  reason: Only a question of type A can give the AAAA question of its name in this way.
- file: _planner/prune.py
  function: _refuse_if_back
  original: 'if "disconnect" not in rules.by_link:'
  reason: Wording only. It adds a sentence to the refusal.
- file: _planner/protection.py
  function: update_aliases
  original: 'for alias in filter(None, set(source_names(node)) if patterns else ()):'
  mutated: 'for alias in filter(None, set(source_names(node)) if True else ()):'
  reason: The condition only saves time. Without patterns, no alias matches.
- file: _planner/protection.py
  function: with_placed_entries
  original: 'if not (policy.protect and (unlisted or any(view.table for view in observation.views.values()))):'
  mutated:
    - 'if False:'
    - 'if not (True and (unlisted or any(view.table for view in observation.views.values()))):'
    - 'if not (policy.protect or (unlisted or any(view.table for view in observation.views.values()))):'
    - 'if not (policy.protect and True):'
  reason: The early return only saves time. The two fields matter only for unlisted members.
- file: _planner/delay.py
  function: refuse_until_due
  original: 'if refusal or not absence.clock:'
  mutated: 'if refusal or False:'
  reason: Without a clock there is always a refusal. The check is for mypy.
