# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Mutants in _maintenance that need no test, each with its reason. See "Mutation tests" in tests/README.md.
---
- file: _maintenance/begin.py
  function: Beginning.run
  original: 'if not (obstacles or is_recorded or request.check_mode):'
  mutated: 'if not (obstacles or False or request.check_mode):'
  reason: Timing only. The lock is taken and the checks are repeated once more.
- file: _maintenance/begin.py
  function: Beginning.run
  original: 'if is_first and not (any(problems.values()) or request.check_mode):'
  mutated: 'if is_first and not (any(problems.values()) or False):'
  reason: Timing only. Check mode observes the cluster once more.
- file: _maintenance/begin.py
  function: Beginning._acquire_lock
  original: 'if lock.was_contended:'
  mutated: 'if True:'
  reason: Timing only. The cluster is observed once more.
- file: _maintenance/begin.py
  function: Beginning._hand_over
  original: 'if name not in self._handed_over and not session.request.check_mode:'
  mutated: 'if name not in self._handed_over and True:'
  reason: Timing only. Check mode reads the member's process earlier and more often.
- file: _maintenance/begin.py
  function: Beginning._is_restarting_after_hand_over
  original: 'if session.waiter.elapsed >= min(self._handed_over_at + _RESPONSE_TIMEOUT, session.request.wait_timeout):'
  mutated: 'if session.waiter.elapsed > min(self._handed_over_at + _RESPONSE_TIMEOUT, session.request.wait_timeout):'
  reason: Timing only. It differs only at the very instant of the limit.
- file: _maintenance/begin.py
  function: Beginning._roll_back
  original: 'if members.own_records(poll.records) and not self._is_new and state.location:'
  mutated: 'if members.own_records(poll.records) and not self._is_new and True:'
  reason: Without a stored state, only this call can have made the record.
- file: _maintenance/begin.py
  function: _include_neighbours
  original: batch = () if keeps_table else _other_members_of_play(required, poll, request)
  mutated: batch = () if False else _other_members_of_play(required, poll, request)
  reason: With a member table, a batch that has other members fails in the next step.
- file: _maintenance/end.py
  function: end_maintenance
  original: is_settled = not awaits_followers or waiter.elapsed >= min(back_at + _FOLLOWER_WAIT, request.wait_timeout)
  mutated: is_settled = not awaits_followers or waiter.elapsed > min(back_at + _FOLLOWER_WAIT, request.wait_timeout)
  reason: Timing only. It differs only at the very instant of the limit.
- file: _maintenance/end.py
  function: end_maintenance
  original: 'elif request.force and not (outcome.operations and waiter.elapsed < _FORCED_WAIT):'
  mutated:
    - 'elif request.force and not (True and waiter.elapsed < _FORCED_WAIT):'
    - 'elif request.force and not (outcome.operations and waiter.elapsed <= _FORCED_WAIT):'
  reason: Timing only. A forced end waits for up to five seconds more.
- file: _maintenance/end.py
  function: _return_to_service
  original: 'elif table and not why and poll.should_vote(name) and not table.by_name[name].voter:'
  mutated: 'elif True and not why and poll.should_vote(name) and not table.by_name[name].voter:'
  reason: Without a table, the member has no vote. The operand is for the type checker.
- file: _maintenance/poll.py
  function: ClusterReader._get_recent_discovery
  original: 'if asyncio.get_running_loop().time() - self._discovered_at >= _DISCOVERY_INTERVAL:'
  mutated:
    - 'if asyncio.get_running_loop().time() - self._discovered_at > _DISCOVERY_INTERVAL:'
    - 'if True:'
  reason: Timing only. The source is queried at another interval.
- file: _maintenance/poll.py
  function: ClusterReader._get_recent_discovery
  original: 'if found.nodes and found.status != FAILED:'
  mutated: 'if found.nodes and True:'
  reason: A failed discovery has no nodes.
- file: _maintenance/poll.py
  function: ClusterReader._get_recent_discovery
  original: 'elif found.reasons:'
  mutated: 'elif True:'
  reason: Wording only. The call fails with either cause.
- file: _maintenance/reconnect.py
  function: Reconnector.__init__
  original: self._record = RunRecord("", False)
  mutated: self._record = RunRecord("", True)
  reason: No result is built from this record.
- file: _maintenance/reconnect.py
  function: Reconnector.plan_mesh_links
  original: 'if not needs_no_rejoin(observation):'
  mutated: 'if True:'
  reason: Timing only. The driver observes once more, and finds that it need not wait.
- file: _maintenance/run.py
  function: MaintenanceRun.run
  original: poll = await self._reader.read(observe_twice=driver.needs_second_read and request.is_present)
  mutated:
    - poll = await self._reader.read(observe_twice=True and request.is_present)
    - poll = await self._reader.read(observe_twice=driver.needs_second_read or request.is_present)
    - poll = await self._reader.read(observe_twice=driver.needs_second_read and True)
  reason: Timing only. The cluster is observed once more.
- file: _maintenance/run.py
  function: MaintenanceRun.build_module_result
  original: 'if poll and names:'
  mutated:
    - 'if True and names:'
    - 'if poll or names:'
    - 'if poll and True:'
  reason: The poll and the members are stored together.
- file: _maintenance/waiting.py
  function: Waiter.wait_for_next_poll
  original: 'if self._request.check_mode or waited >= self._request.wait_timeout:'
  mutated: 'if self._request.check_mode or waited > self._request.wait_timeout:'
  reason: Timing only. It differs only at the very instant of the limit.
- file: _maintenance/waiting.py
  function: Waiter.wait_for_next_poll
  original: 'if waited - shown_at >= (first if not shown else new if text != shown else repeated):'
  reason: Logging only. The line decides when progress is reported.
- file: _maintenance/end.py
  function: _return_to_service
  original: 'elif not rules.keeps_table and name in poll.observation.views:'
  mutated: 'elif not rules.keeps_table and True:'
  reason: No link is planned for a node that does not respond, so the result is the same cause.
- file: _maintenance/poll.py
  function: ClusterPoll.has_new_id
  original: return bool(self.observation.member_table and record and record.id != self.describe_member(name).id)
  mutated: return bool(True and record and record.id != self.describe_member(name).id)
  reason: Only a forced call gets here without a table. It would keep the ID in the member's record, and
    skips no check.
- file: _maintenance/reconnect.py
  function: Reconnector._plan_without_prunes
  original: gates = read_gates(self._state, rules, discovery, observation, {} if rules.keeps_table else
    connects, broken)
  mutated: gates = read_gates(self._state, rules, discovery, observation, {} if False else connects, broken)
  reason: Timing only. A node that has joined a table twice in one call would wait before a third attempt.
- file: _maintenance/selection.py
  function: _recorded_members
  original: '[name for name in records if query == name],'
  mutated: '[name for name in records if False],'
  reason: The later search among the members finds the same name.
- file: _maintenance/selection.py
  function: _matching_members
  original: 'if query in poll.rules.members:'
  mutated: 'if False:'
  reason: A member's name matches that member in the later searches too.
- file: _maintenance/end.py
  function: _return_to_service
  original: 'if why and not actions and poll.observation.silent_members:'
  mutated:
    - 'if False:'
    - 'if why and not actions and True:'
  reason: Wording only. The member is not back with either cause.
- file: _maintenance/tolerance.py
  function: restore_tolerance
  original: session.outcome.findings += [one for one in (table.notes if table else ()) if one.code ==
    Code.CLUSTER_RISK]
  mutated: session.outcome.findings += [one for one in (table.notes if True else ()) if one.code == Code.CLUSTER_RISK]
  reason: Without a table, the tolerance is lower than that of any cluster in which a rolling run may start.
- file: _maintenance/tolerance.py
  function: restore_tolerance
  original: reasons = [Refusal(_TOO_EARLY if is_early else _describe_cause(poll), Reason.CHANGING)]
  reason: Wording only. It is the cause in the progress line.
- file: _maintenance/tolerance.py
  function: restore_tolerance
  original: is_early = session.waiter.elapsed < plan.delay
  mutated: is_early = session.waiter.elapsed <= plan.delay
  reason: On a real clock, the two times are never exactly equal.
- file: _maintenance/tolerance.py
  function: restore_tolerance
  original: may_settle = (plan.move or not plan.problem) and session.waiter.elapsed < lagged_at + _SETTLE
  mutated: may_settle = (plan.move or not plan.problem) and session.waiter.elapsed <= lagged_at + _SETTLE
  reason: On a real clock, the two times are never exactly equal.
- file: _maintenance/tolerance.py
  function: restore_tolerance
  original: 'if plan.problem and (obstacle := _TOO_EARLY if session.waiter.elapsed < plan.delay else _find_obstacle(poll)):'
  mutated: 'if plan.problem and (obstacle := _TOO_EARLY if session.waiter.elapsed <= plan.delay else
    _find_obstacle(poll)):'
  reason: On a real clock, the two times are never exactly equal.
- file: _maintenance/restarts.py
  function: record_processes
  original: new.append(record._replace(run_id=None, is_restart_due=False))
  mutated: new.append(record._replace(run_id=None, is_restart_due=True))
  reason: No restart is awaited for a record without a process.
- file: _maintenance/run.py
  function: MaintenanceRun.run
  original: 'if request.is_present and not request.check_mode:'
  mutated: 'if True and not request.check_mode:'
  reason: The end of a maintenance has deleted the records, so there is none to update.
