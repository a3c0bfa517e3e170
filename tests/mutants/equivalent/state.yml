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
- file: _state/transitions/forgetting.py
  function: _find_ended_evictions
  original: 'if not (evictions and observation.views):'
  mutated: 'if not (True and observation.views):'
  reason: Without evictions, none ends. The condition saves comparing the lists.
- file: _state/transitions/nodes.py
  function: _find_joined_nodes
  original: 'if observation.is_full_mesh:'
  mutated: 'if False:'
  reason: A full mesh is one island. The condition saves the search.
- file: _state/transitions/nodes.py
  function: record_unknown_to_schedule
  original: 'candidates = prune_candidates(discovery, observation, reading.run.policy) if found else ()'
  mutated: 'candidates = prune_candidates(discovery, observation, reading.run.policy) if True else ()'
  reason: An empty set stays empty. The condition saves finding the candidates.
- file: _state/transitions/timers.py
  function: record_poll
  original: 'if discovery.status == FAILED:'
  mutated: 'if False:'
  reason: A failed discovery lists no node, so it changes no absence, and only a complete one proves any.
- file: _state/copies/project_copies.py
  function: ProjectCopies.describe_stale_schedule
  reason: Left out. It builds the warning schedule_behind for a run by hand, which decides no step.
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
- file: _state/identity/namesakes.py
  function: ListedCluster.__init__
  original: self.topology, self.file, self.is_confirmed = topology, file or "", False
  mutated: self.topology, self.file, self.is_confirmed = topology, file or False, False
  reason: Both values mean that the run has no file.
- file: _state/identity/namesakes.py
  function: ListedCluster._has_nodes_of
  original: 'if not other.last_nodes:'
  mutated: 'if False:'
  reason: The condition only saves a discovery.
- file: _state/places/known_schedules.py
  function: describe_topology
  original: '"nodes": {node.name: node.address for node in discovery.nodes} if discovery and is_lasting else {},'
  mutated: '"nodes": {node.name: node.address for node in discovery.nodes} if True and is_lasting else {},'
  reason: Only a discovery can be lasting.
- file: _state/places/known_schedules.py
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
  original: return bool(used) and max(used) >= max(since)
  mutated: return bool(used) and max(used) > max(since)
  reason: The two times come from different clock readings, and are never equal.
- file: _state/transitions/forgetting.py
  function: forget_nodes
  original: lists = state.node_lists if not table and any(one.dropped_by for one in known.records.values()) else ()
  mutated: lists = state.node_lists if not table and True else ()
  reason: If no list has dropped a node, there is nothing to keep. The condition saves reading the lists.
- file: _state/transitions/lists.py
  function: find_in_other_lists
  original: 'for one in state.node_lists if names else ():'
  mutated: 'for one in state.node_lists if True else ():'
  reason: Without names, no list adds one. The condition saves reading the lists.
- file: _state/transitions/lists.py
  function: _select_removed
  original: named = ((name_in_entry(one), one) for one in entries) if state.removed else ()
  mutated: named = ((name_in_entry(one), one) for one in entries) if True else ()
  reason: Without removals, no entry is selected. The condition saves parsing the entries.
- file: _state/copies/project_copies.py
  function: ProjectCopies.describe_list
  original: 'if self.copy.pod:'
  mutated: 'if True:'
  reason: Only a pod stores its revision. The condition saves computing it.
- file: _state/copies/project_copies.py
  function: ProjectCopies.find_removed
  original: 'if not (self._store.state.removed and self.copy.is_unattended):'
  mutated:
    - 'if False:'
    - 'if not (True and self.copy.is_unattended):'
    - 'if not (self._store.state.removed and True):'
    - 'if not (self._store.state.removed or self.copy.is_unattended):'
  reason: The rule finds no node without removals, or in a run by hand. The early return saves comparing the lists.
- file: _state/copies/project_copies.py
  function: ProjectCopies.record_removals
  original: 'if new:'
  mutated: 'if True:'
  reason: Without new removals, the stored ones stay the same. The condition saves a write.
