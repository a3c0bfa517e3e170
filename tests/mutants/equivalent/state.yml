# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Mutants in _state that need no test, each with its reason. See "Mutation tests" in tests/README.md.
---
- file: _state/safeguards/holds.py
  function: Holds.hold_steps
  original: now + min(_FIRST_DELAY * 2 ** min(attempts - 1, 16), _LONGEST_DELAY) if harm.mesh else None,
  mutated: now + min(_FIRST_DELAY * 2 ** min(attempts - 1, 17), _LONGEST_DELAY) if harm.mesh else None,
  reason: Any exponent from 6 on gives the longest delay. The limit only prevents an overflow.
- file: _state/safeguards/holds.py
  function: Holds.hold_steps
  original: now + min(_FIRST_DELAY * 2 ** min(attempts - 1, 16), _LONGEST_DELAY) if harm.mesh else None,
  mutated: now + min(_FIRST_DELAY * 2 ** min(attempts - 1, 15), _LONGEST_DELAY) if harm.mesh else None,
  reason: Any exponent from 6 on gives the longest delay. The limit only prevents an overflow.
- file: _state/safeguards/absence_tracker.py
  function: AbsenceTracker.record_members
  original: 'if state.maintenance:'
  mutated: 'if True:'
  reason: Without records, no name is subtracted. The condition saves reading the clock.
- file: _state/safeguards/absence_tracker.py
  function: AbsenceTracker.record_members
  original: 'if state.polls.missing or members - state.polls.nodes_in_last_poll:'
  mutated: 'if True:'
  reason: Without unlisted members, the update records no absence. The condition saves a write.
- file: _state/safeguards/absence_tracker.py
  function: AbsenceTracker.record_discovery.store_poll_and_listed_nodes
  original: is_poll = discovery.status != FAILED and self._record_discovery_as_poll(discovery, state,
    now.seconds)
  mutated: is_poll = True and self._record_discovery_as_poll(discovery, state, now.seconds)
  reason: A failed discovery lists no node, so it changes no absence, and only a complete one proves any.
- file: _state/copies/never_listed.py
  function: NeverListedMembers.record
  original: found = found.intersection(prune_candidates(discovery, observation, self._topology.policy))
    if found else found
  mutated: found = found.intersection(prune_candidates(discovery, observation, self._topology.policy))
    if True else found
  reason: An empty set stays empty. The condition saves finding the candidates.
- file: _state/copies/never_listed.py
  function: NeverListedMembers.record
  original: 'if keys != self._store.state.never_listed:'
  mutated: 'if True:'
  reason: Storing the same members changes nothing. The condition saves a write.
- file: _state/copies/never_listed.py
  function: select_unknown_to_schedule
  original: 'if not (names and any(one.reads_project for one in sources)):'
  mutated: 'if not (True and any(one.reads_project for one in sources)):'
  reason: Without names, the result is empty either way. The condition saves reading the lists.
- file: _state/copies/project_copies.py
  function:
    - ProjectCopies._name_copy_of
    - ProjectCopies._advise_on_update
    - _describe_difference
  reason: Wording only. They name the other copy and the difference in a refusal.
- file: _state/copies/project_copies.py
  function:
    - ProjectCopies.describe_stale_schedule
    - ProjectCopies._describe_undone_list
    - ProjectCopies._predict_removals
  reason: Left out. They build the warning schedule_behind for a run by hand, which decides no step.
- file: _state/copies/project_copies.py
  function: ProjectCopies.record_effect
  original: 'if is_unapplied != newest.is_unapplied:'
  mutated: 'if True:'
  reason: Storing the same mark changes nothing. The condition saves a write.
- file: _state/copies/project_copies.py
  function: ProjectCopies._find_missed_changes
  original: revision=self._find_revision(discovery) if state.node_lists[-1].names != names else None,
  mutated: revision=self._find_revision(discovery) if True else None,
  reason: The newest list is current at any revision. The condition saves calling git.
- file: _state/copies/project_copies.py
  function: ProjectCopies.record_list
  original: state.node_lists = with_list_of_run(state.node_lists, given._replace(copies=(twins,)), True,
    True)
  mutated: state.node_lists = with_list_of_run(state.node_lists, given._replace(copies=(twins,)), False,
    True)
  reason: The list has just become the newest.
- file: _state/copies/project_copies.py
  function: ProjectCopies.record_list
  original: if not missed and all(
  mutated: if not missed and any(
  reason: They differ only for a cluster's first list, which has no earlier list to return to.
- file: _state/copies/never_listed.py
  function: NeverListedMembers.forget_former_members
  original: 'if gone and not discovery.names.isdisjoint(observation.peer_lists):'
  mutated: 'if True and not discovery.names.isdisjoint(observation.peer_lists):'
  reason: The condition only saves an update that would change nothing.
- file: _state/safeguards/aliases.py
  function: record_aliases
  original: 'if backend and unplaced and observation.responding_or_linked_nodes - discovery.names:'
  mutated: 'if backend and True and observation.responding_or_linked_nodes - discovery.names:'
  reason: The condition only saves a search for no pattern.
- file: _state/safeguards/aliases.py
  function: record_aliases
  original: 'if found or aliases != store.state.aliases:'
  mutated: 'if True:'
  reason: The condition only saves an update that would change nothing.
- file: _state/safeguards/aliases.py
  function: _read_hosts_of_others
  original: other = decode_state(stored.content or b"", store.clock())
  mutated: other = decode_state(stored.content or False, store.clock())
  reason: Both values are a damaged state, which is skipped.
- file: _state/safeguards/aliases.py
  function: _read_hosts_of_others
  original: 'for stored in backend.list_states(True):'
  mutated: 'for stored in backend.list_states(False):'
  reason: Timing only. With a cached list, a name may stay unplaced until the next run, which keeps members.
- file: _state/safeguards/other_pauses.py
  function: _PausedStatesCache
  reason: The cache and its filter only save time. test_claims.py counts the reads of a fleet.
- file: _state/safeguards/pause.py
  function: PauseSwitch.read_other_states.find_longest
  original: 'if not pauses:'
  mutated: 'if False:'
  reason: The condition only saves time.
- file: _state/safeguards/pause.py
  function: PauseSwitch.describe_cluster
  original: return listed._replace(members=observation.members, id=(table.cluster_id or "") if table else "")
  mutated: return listed._replace(members=observation.members, id=(table.cluster_id or False) if table else "")
  reason: Both values differ from None and from every ID.
- file: _state/safeguards/pause.py
  function: PauseSwitch.list_other_pauses
  original: return [one for one in pauses if not (own and one.location == own.location and one.group is own)]
  mutated: return [one for one in pauses if not (own and one.location == own.location and True)]
  reason: A run lists each of its groups once, through its own back end, so no other group has that location.
- file: _state/safeguards/other_pauses.py
  function: list_pauses
  original: cache = get_shared_instance(_PausedStatesCache) or _PausedStatesCache()
  mutated: cache = False or _PausedStatesCache()
  reason: The cache only saves time.
- file: _state/storage/namesakes.py
  function: ListedCluster.__init__
  original: self.topology, self.file, self.is_confirmed = topology, file or "", False
  mutated: self.topology, self.file, self.is_confirmed = topology, file or False, False
  reason: Both values mean that the run has no file.
- file: _state/storage/namesakes.py
  function: ListedCluster._has_nodes_of
  original: 'if not other.last_nodes:'
  mutated: 'if False:'
  reason: The condition only saves a discovery.
- file: _state/storage/known_schedules.py
  function: KnownSchedule.subject
  original: 'if self.path and self.record:'
  mutated: 'if self.path and True:'
  reason: A schedule elsewhere always has a record.
- file: _state/storage/known_schedules.py
  function: describe_topology
  original: '"nodes": {node.name: node.address for node in discovery.nodes} if discovery and is_lasting else {},'
  mutated: '"nodes": {node.name: node.address for node in discovery.nodes} if True and is_lasting else {},'
  reason: Only a discovery can be lasting.
- file: _state/storage/known_schedules.py
  function: _select_topologies
  original: 'elif stored.nodes.keys() & own.nodes.keys() or (own.is_live and stored.sources == own.sources):'
  mutated:
    - 'elif True:'
    - 'elif stored.nodes.keys() & own.nodes.keys() or (True and stored.sources == own.sources):'
    - 'elif stored.nodes.keys() & own.nodes.keys() or (own.is_live or stored.sources == own.sources):'
    - 'elif stored.nodes.keys() & own.nodes.keys() or (own.is_live and True):'
  reason: These compare more topologies, which costs time in a fleet and skips no check.
- file: _state/safeguards/unaware_schedules.py
  function: find_unaware_schedules
  original: 'if paused_until >= now + seconds:'
  mutated: 'if paused_until > now + seconds:'
  reason: Only a pause that ends at the very instant differs, and the mutant refuses more.
- file: _state/safeguards/unaware_schedules.py
  function: find_unaware_schedules
  original: 'if paused_until > now:'
  mutated: 'if paused_until >= now:'
  reason: Wording only.
- file: _state/safeguards/unaware_schedules.py
  function: _shares_state
  original: return now.to_unix_time(store.state.scheduled) >= max(since)
  mutated: return now.to_unix_time(store.state.scheduled) > max(since)
  reason: The two times come from different clock readings, and are never equal.
- file: _state/storage/known_schedules.py
  function: find_schedules_here
  original: continue
  mutated: break
  reason: A schedule without a record is compared under one name only.
