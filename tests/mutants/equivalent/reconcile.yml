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
- file: _reconcile/round.py
  function: Round._check_claims_and_plan
  original: is_exact = is_locked or (job.mode is RunMode.CHECK and bool(draft.plan.prunes))
  mutated:
    - is_exact = is_locked or (True and bool(draft.plan.prunes))
    - is_exact = is_locked or (job.mode is RunMode.CHECK or bool(draft.plan.prunes))
    - is_exact = is_locked or (job.mode is RunMode.CHECK and True)
  reason: Timing only. A run that removes no member reads the other states again instead of using a cache.
- file: _reconcile/round.py
  function: Round._apply_and_verify
  original: return _describe_work_left(remaining, has_steps, final.joins_first and not failed)
  mutated: return _describe_work_left(remaining, has_steps, True and not failed)
  reason: Timing only. A further round may put joins first, but the last round of a run never does.
- file: _reconcile/round.py
  function: Round._abort_if_no_node_responds
  original:
    - has_answer = any(why.code in OUTSIDE_CODES for why in observation.unreachable.values())
    - fact = "can be used" if has_answer else "answered"
  reason: Wording only.
- file: _reconcile/round.py
  function: Round._test_connects
  original: return make_plan(self._job, draft._replace(broken_paths=draft.broken_paths + broken)) if broken else draft
  mutated: return make_plan(self._job, draft._replace(broken_paths=draft.broken_paths + broken)) if True else draft
  reason: The same inputs give the same plan.
- file: _reconcile/job.py
  function: Draft.has_work
  original: return bool(self.plan.connects or self.plan.prunes) or self.has_unconfirmed_prunes
  mutated: return bool(False or self.plan.prunes) or self.has_unconfirmed_prunes
  reason: Timing only. Connects in a draft only decide whether a prune that the draft lacked gets its round at once.
- file: _reconcile/discover.py
  function: _query_source
  original: 'with log_duration(repeat if attempt else "discover"):'
  reason: Logging only.
- file: _reconcile/planning.py
  function: _read_facts
  original: connects = job.connects.count_recent(observation) if is_final else {}
  mutated: connects = job.connects.count_recent(observation) if True else {}
  reason: Timing only. Drafts decide what the round waits for, and the final plan refuses these connects anyway.
- file: _reconcile/kinds/mesh.py
  function: Mesh._observe_last_members
  original: 'if draft.last_members and (found := await observe(job, late, reads_pauses=False)).observation.peer_lists:'
  mutated: 'if True and (found := await observe(job, late, reads_pauses=False)).observation.peer_lists:'
  reason: Timing only. The listed nodes are observed once more.
- file: _reconcile/kinds/mesh.py
  function: Mesh.wait_for_agreement.is_synchronising
  original: return not one.has_settled and self._driver.rules.lacks_only_synchronisation(staying, one.observation)
  mutated: return True and self._driver.rules.lacks_only_synchronisation(staying, one.observation)
  reason: Timing only. A plan without a rejoin also leaves the wait for synchronisation to the next round.
- file: _reconcile/kinds/mesh.py
  function: Mesh.wait_for_agreement
  original: 'if not (is_synchronising(draft) and any(action.rejoin for action in draft.plan.connects)):'
  mutated: 'if not (is_synchronising(draft) and True):'
  reason: Timing only. The round also waits longer if the rejoin is refused.
- file: _reconcile/kinds/mesh.py
  function: Mesh.report_prediction
  original: 'if final.old_side:'
  mutated: 'if True:'
  reason: Without an old side, no handover is reported. The condition saves the prediction.
- file: _reconcile/kinds/mesh.py
  function: Mesh.verify.is_over
  original: 'if not self._driver.rules.is_mesh:'
  mutated:
    - 'if True:'
    - 'if False:'
  reason: Timing only. It decides whether the round waits for a node on which it has taken no step.
- file: _reconcile/kinds/mesh.py
  function: Mesh.verify.is_over
  original: has_lost_node = bool(applied.observation.incarnations and staying - draft.observation.processes)
  mutated: has_lost_node = bool(True and staying - draft.observation.processes)
  reason: Timing only. The round stops waiting earlier, and the next round plans the missing connects.
- file: _reconcile/kinds/table.py
  function: Table.verify
  original: added, has_ended = pending_nodes(outcomes) - waiting, bool(outcomes) and not has_unknown_outcome(outcomes)
  mutated: added, has_ended = pending_nodes(outcomes) - waiting, True and not has_unknown_outcome(outcomes)
  reason: If no step was started, no change is pending.
- file: _reconcile/round.py
  function: Round._only_report
  original: final = self._check_claims_and_plan(draft, is_locked=False)
  mutated: final = self._check_claims_and_plan(draft, is_locked=True)
  reason: Timing only. A run that removes no member reads the other states again instead of using a cache.
- file: _reconcile/round.py
  function: Round._apply_and_verify.observe_between_stages
  original: seen = await observe(job, final, reads_pauses=False)
  mutated: seen = await observe(job, final, reads_pauses=True)
  reason: Timing only. The other states are searched for a pause once more.
- file: _reconcile/kinds/mesh.py
  function: Mesh._observe_last_members
  original: 'if draft.last_members and (found := await observe(job, late, reads_pauses=False)).observation.peer_lists:'
  mutated: 'if draft.last_members and (found := await observe(job, late, reads_pauses=True)).observation.peer_lists:'
  reason: Timing only. The other states are searched for a pause once more.
- file: _reconcile/round.py
  function: Round._ask_for_fresh_look
  original: return self._earlier._replace(needs_fresh_look=True, broken_paths=(draft or self._earlier).broken_paths)
  mutated: return self._earlier._replace(needs_fresh_look=True, broken_paths=(False or self._earlier).broken_paths)
  reason: Timing only. The next round plans the same connects, and tests their paths again.
- file: _reconcile/kinds/mesh.py
  function: Mesh.begin_stage
  original: needs_state = self._driver.rules.comes_back or any(action.kind == PRUNE for action in stage)
  mutated: needs_state = self._driver.rules.comes_back or all(action.kind == PRUNE for action in stage)
  reason: A stage is never empty, and its actions are all of one kind.
- file: _reconcile/kinds/mesh.py
  function: Mesh.verify
  original: staying = {one for one in applied.observation.processes if one[0] not in pruned_nodes(outcomes)}
  mutated: staying = {one for one in applied.observation.processes if True}
  reason: Timing only. The round stops waiting earlier, and the next round plans the missing connects.
- file: _reconcile/discover.py
  function: renew_stale_answers
  original: break
  mutated: continue
  occurrence: [1, 2]
  reason: The second pass ends at the same condition.
- file: _reconcile/discover.py
  function: renew_stale_answers
  original: delay = max(one.ttl for one in stale) + 1 if waits_for_ttl else _MIN_DNS_INTERVAL
  mutated: delay = min(one.ttl for one in stale) + 1 if waits_for_ttl else _MIN_DNS_INTERVAL
  reason: Timing only. An answer that may still have expired leaves the prune to a later run.
- file: _reconcile/observe.py
  function: observe
  original: state.pause.read_other_states(discovery, draft.observation, may_be_old=True)
  mutated: state.pause.read_other_states(discovery, draft.observation, may_be_old=False)
  reason: Timing only. The other states are read again instead of using a cache.
- file: _reconcile/observe.py
  function:
    - _with_observation
    - _could_forward_ports
  reason: Wording only. They add advice to the remedy for an unreachable node.
- file: _reconcile/observe.py
  function: observe
  original: 'if reads_pauses:'
  mutated: 'if True:'
  reason: Timing only. The other states are searched for a pause once more.
- file: _reconcile/apply/locking.py
  function: _wait_for_lock
  original: 'while is_loop and holder and now() < end and not (may_bypass and lock.has_stalled_holder):'
  mutated: 'while True and holder and now() < end and not (may_bypass and lock.has_stalled_holder):'
  reason: A single run has already waited until the end.
- file: _reconcile/kinds/mesh.py
  function: Mesh.verify.is_over
  original: return draft.has_settled and not missing
  mutated: return True and not missing
  reason: Timing only. The round stops waiting earlier, and a later round waits for the members before any step.
- file: _reconcile/kinds/mesh.py
  function: Mesh.verify.is_over
  original: return draft.has_settled and (has_lost_node or not missing)
  mutated: return True and (has_lost_node or not missing)
  reason: Timing only. The round stops waiting earlier, and a later round waits for the members before any step.
- file: _reconcile/facts.py
  function: read_gates
  original: 'elif withheld:'
  mutated: 'elif True:'
  reason: Without withheld nodes, the result is empty anyway.
