# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Mutants in _drivers that need no test, each with its reason. See "Mutation tests" in tests/README.md.
---
- file: _drivers/external/rules.py
  function: ExternalRules._why_additions_are_blocked
  original: 'if obstacle or not table or PROMOTE in facts_of(table).operations:'
  mutated: 'if obstacle or False or PROMOTE in facts_of(table).operations:'
  reason: Without a member table, there is always an obstacle. The check narrows the type for mypy.
- file: _drivers/external/rules.py
  function: ExternalRules.build_readiness
  original: 'one.name: table.blocker.cause if table.blocker and table.is_partitioned else one.peer_problem'
  mutated: 'one.name: table.blocker.cause if True and table.is_partitioned else one.peer_problem'
  reason: A partitioned table always has a blocker. The check narrows the type for mypy.
- file: _drivers/rabbitmq/rules.py
  function: _why_join_may_create_second_cluster
  original: 'if observation.member_table and len(observation.member_table.entries) > 1:'
  mutated: 'if True and len(observation.member_table.entries) > 1:'
  reason: Without a member table, the join is refused earlier. The check narrows the type for mypy.
- file: _drivers/redis_cluster/rules.py
  function: ShardedRules.plan_additions
  original: 'if retried and not any(action.kind == CONNECT for action in actions):'
  mutated: 'if True and not any(action.kind == CONNECT for action in actions):'
  reason: Without a retried node, both branches yield the same actions. The check saves planning them twice.
- file: _drivers/redis_cluster/rules.py
  function: ShardedRules._why_cluster_may_not_be_created
  original: needed = FEWEST_PRIMARIES * ((self.replicas or 0) + 1)
  mutated: needed = FEWEST_PRIMARIES * ((self.replicas or False) + 1)
  reason: False equals 0.
- file: _drivers/redis_cluster/rules.py
  function: ShardedRules._why_primary_cannot_hand_over
  original: 'if heir and heir in shards.desired:'
  mutated: 'if True and heir in shards.desired:'
  reason: None is never a desired node. The check narrows the type for mypy.
- file: _drivers/tables/table_driver.py
  function: BaseTableDriver._read_node
  original: 'if now() - start >= 0.9 * self.timeout:'
  mutated: 'if now() - start > 0.9 * self.timeout:'
  reason: Timing only. It differs only at the very instant of the limit.
- file: _drivers/tables/table_driver.py
  function: BaseTableDriver._apply_with_retry
  original: 'if now() > deadline:'
  mutated: 'if now() >= deadline:'
  reason: Timing only. It differs only at the very instant of the limit.
- file: _drivers/tables/table_driver.py
  function: BaseTableDriver._apply_and_verify
  original: entry = self.table.by_name.get(action.node) if self.table else None
  mutated: entry = self.table.by_name.get(action.node) if True else None
  reason: A member has responded, so there is a table. The condition is for the type checker.
- file: _drivers/tables/table_driver.py
  function: TableDriver.read_cluster
  original: unreachable = dict(zip(unreachable, await asyncio.gather(*explained), strict=True)) if
    unreachable else {}
  mutated: unreachable = dict(zip(unreachable, await asyncio.gather(*explained), strict=True)) if True else {}
  reason: Both branches give an empty dictionary.
- file: _drivers/tables/table_driver.py
  function: TableDriver.read_cluster
  original: unreachable[name] = Unreachable.from_finding(found.get(name) or explain_unusable_report(one,
    reports))
  mutated: unreachable[name] = Unreachable.from_finding(False or explain_unusable_report(one, reports))
  reason: Wording only. The node is unreachable with either finding.
- file: _drivers/tables/table_driver.py
  function: TableDriver.read_cluster
  original: 'if links:'
  mutated: 'if False:'
  reason: Wording only. The findings explain why a link is down.
- file: _drivers/tables/table_driver.py
  function: TableDriver.read_cluster
  original:
    - 'if why and entry.start_instructions and (entry.state == DEAD or (entry.state == SILENT and why.refused)):'
    - 'elif not why or why.code != Code.WRONG_PORT:'
    - has_moved = why and other in members and other not in reports
    - why = Unreachable((_MOVED if has_moved else _LISTED_TWICE).format(other), Code.WRONG_IDENTITY)
  reason: Wording only. These lines choose the cause and the remedy for a node that counts as unreachable
    anyway.
- file: _drivers/tables/table_driver.py
  function: TableDriver._add_connections_and_addresses
  original: 'if not snapshot.is_fully_connected:'
  mutated: 'if True:'
  reason: The members' connections affect the table only if one is missing.
- file: _drivers/tables/table_driver.py
  function: TableDriver._add_connections_and_addresses
  original: 'if silent or not snapshot.is_fully_connected:'
  mutated: 'if True:'
  reason: Timing only. Host names are also resolved for a healthy cluster.
- file: _drivers/tables/table_driver.py
  function: explain_unusable_report
  reason: Wording only. It chooses the finding for a node when there is no member table, and so no step.
- file: _drivers/external/programs/mongodb.py
  function: check_host
  original: primary = connect(request, socketTimeoutMS=400 * request["timeout"])[0]
  mutated:
    - primary = connect(request, socketTimeoutMS=399 * request["timeout"])[0]
    - primary = connect(request, socketTimeoutMS=401 * request["timeout"])[0]
  reason: Only the timing differs.
- file: _drivers/external/programs/mongodb.py
  function: count_tolerated_failures
  original: 'for count in range(1, MAX_FAILURES + 1):'
  mutated: 'for count in range(1, MAX_FAILURES + 2):'
  reason: One more count gives MAX_FAILURES, whether or not the set tolerates it.
- file: _drivers/etcd/divergence.py
  function: mark_diverged_members
  original: 'if all(one == max(readings) and one >= known for one in readings):'
  mutated: 'if all(one == min(readings) and one >= known for one in readings):'
  reason: Both say that all readings are equal.
