# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Mutants in _reconcile and _loop that need no test, each with its reason. See "Mutation tests" in tests/README.md.
---
- file: _reconcile/apply/executor.py
  function: PlanExecutor._perform_stage.report_outcome
  original: log_outcome(action, outcome, now() - start)
  mutated: log_outcome(action, outcome, now() + start)
  reason: Wording only. The duration appears only in the debug log.
- file: _reconcile/debug_log.py
  reason: Logging only.
- file: _loop/cache_note.py
  reason: Logging only.
- file: _loop/loop.py
  function: ReconcileLoop._note_cache
  reason: Logging only.
- file: _loop/loop_observer.py
  reason: Timing only. It computes when a monitor takes a loop for hung.
- file: _loop/source_polls.py
  reason: Timing only. A poll starts a round early, and is never recorded or planned from.
- file: _reconcile/facts.py
  function: _with_known_causes
  reason: Wording only. It adds a sentence to the remedy for an unreachable node.
- file: _reconcile/runs.py
  function:
    - inspect_cluster
    - _resolve_node_addresses
  reason: Left out. These functions explain one node in a run that changes nothing, and look up host names.
- file: _loop/timing.py
  function: LoopTiming.description
  reason: Wording only.
- file: _reconcile/apply/harm_watch.py
  function: HarmWatch.find_harm
  original: harm = find_harm(expected, now, await self._driver.find_broken_paths(lost) if lost else ())
  mutated: harm = find_harm(expected, now, await self._driver.find_broken_paths(lost) if True else ())
  reason: Without pairs, the driver tests no path.
- file: _reconcile/apply/harm_watch.py
  function: HarmWatch.find_harm
  original: elif not baseline.is_complete and (
  mutated: elif True and (
  reason: A complete baseline would be replaced by itself.
- file: _reconcile/apply/harm_watch.py
  function: HarmWatch.find_connects_to_undo
  original: 'if not holds or not self._driver.undoes_connects or self._state.pause.pause_message():'
  mutated: 'if False or not self._driver.undoes_connects or self._state.pause.pause_message():'
  reason: Without holds, the result is empty anyway.
- file: _reconcile/apply/paths.py
  function: find_broken_paths
  original: 'if not (driver.tests_paths and plan.connects):'
  mutated: 'if not (driver.tests_paths and True):'
  reason: Without connects, there is no pair to test.
- file: _loop/loop.py
  function: run_loop.run_rounds
  original: observer.start_loop(longest_configured_wait(topology, state.lock_timeout if state else 0.0),
    cancel)
  mutated: observer.start_loop(longest_configured_wait(topology, state.lock_timeout if False else 0.0),
    cancel)
  reason: Timing only. It changes when a monitor takes the loop for hung.
- file: _loop/loop.py
  function: run_loop.run_rounds
  original: note = CacheNote(partial(history.emit_loop_event, "note")) if topology.driver == "erlang"
    else None
  reason: Logging only.
- file: _loop/loop.py
  function: ReconcileLoop._repeat_runs
  original: self._observer.record_pause(max(0.0, due - now()))
  mutated:
    - self._observer.record_pause(min(0.0, due - now()))
    - self._observer.record_pause(max(0.0, due + now()))
  reason: Timing only. It changes when a monitor takes the loop for hung.
- file: _loop/timing.py
  function: wait_until_due
  original: 'if not changed.is_set():'
  mutated: 'if True:'
  reason: Timing only. It differs only for a round that is already overdue.
- file: _reconcile/apply/connect_history.py
  function: ConnectHistory.count_recent
  original: if one.until > now and one.incarnation == observation.incarnations.get(one.node)
  mutated: if one.until >= now and one.incarnation == observation.incarnations.get(one.node)
  reason: Timing only. It differs only at the very instant of the limit.
- file: _reconcile/runs.py
  function: match_fail_on
  original: 'if values["verdict"] not in matched:'
  reason: Wording only.
- file: _reconcile/reconciler.py
  function: Reconciler.__init__
  original: self._named = NamedMembers(topology.policy.remove or (), state)
  mutated: self._named = NamedMembers(topology.policy.remove or False, state)
  reason: None and an empty tuple both mean that no member is named.
- file: _reconcile/reconciler.py
  function: Reconciler._record_state_summary
  original:
    - 'if log.isEnabledFor(logging.DEBUG):'
    - 'log.debug("verdict: %s", self.record.verdict or "none")'
  reason: Logging only.
- file: _reconcile/named_members.py
  function: NamedMembers.fail_if_one_stays
  original: 'if self._names_by_id and record.discovery and plan:'
  mutated: 'if self._names_by_id and True and plan:'
  reason: A plan is recorded with its discovery. The operand is for the type checker.
- file: _reconcile/reconciler.py
  function: Reconciler._record_ok_to_stop
  original: 'if not discovery:'
  mutated: 'if False:'
  reason: A round that ends without an error has recorded its discovery. The condition is for the type
    checker.
- file: _reconcile/named_members.py
  function: NamedMembers.fail_if_one_stays
  original: 'if self._names_by_id and record.discovery and plan:'
  mutated: 'if self._names_by_id and record.discovery and True:'
  reason: A run that has resolved the names has a plan. The operand is for the type checker.
- file: _loop/loop.py
  function: ReconcileLoop._watch_source_and_paths
  original: watches = [watch(self._source, changed, self._history.emit_watch_event)] if self._timing.watch
    else []
  mutated: watches = [watch(self._source, changed, self._history.emit_watch_event)] if True else []
  reason: Only the sources that can be watched are watched, and a watch only starts a round early.
- file: _loop/loop.py
  function: ReconcileLoop._watch_source_and_paths
  original: 'if self._timing.polls:'
  mutated: 'if True:'
  reason: Timing only. Polls only start a round early.
- file: _reconcile/machines.py
  function: find_machines
  original: 'if resolves_machines and not all(match_machines(members, identities).values()):'
  mutated: 'if resolves_machines and True:'
  reason: Timing only. The addresses of the inventory's hosts are resolved although no match needs them.
- file: _reconcile/machines.py
  function: find_machines
  original: unresolved = (name for name, one in members.items() if not (one.machine or any(map(resolved.get,
    one.hosts))))
  mutated:
    - unresolved = (name for name, one in members.items() if not (False or any(map(resolved.get, one.hosts))))
    - unresolved = (name for name, one in members.items() if not (one.machine or all(map(resolved.get,
      one.hosts))))
  reason: Reporting only. The warning about host names that do not resolve would name more members.
- file: _loop/timing.py
  function: RoundLimiter
  reason: Timing only. It limits how soon a change starts a round.
- file: _loop/timing.py
  function: parse_loop_timing
  original: can_poll = may_poll and any(one.has_ttl for one in strategies)
  mutated: can_poll = True and any(one.has_ttl for one in strategies)
  reason: Timing only. Polls only start a round early.
