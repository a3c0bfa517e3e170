# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the members that the option ``remove`` names through a run."""

from collections.abc import Sequence, Set
from dataclasses import replace

from .._model.errors import RoundAborted
from .._model.findings import Code, Finding
from .._model.given_names import NamedHosts
from .._model.names import abbreviate_names
from .._model.nodes import Discovery
from .._model.observation import Observation
from .._model.policy import Policy
from .._planner.candidates import prune_candidates
from .._planner.named_removals import describe_bad_name, explain_kept_members, find_members, find_members_of_pod
from .._results.record import RunRecord
from .._state.topology_state import TopologyState
from .._state.transitions.nodes import find_pods
lazy from .machines import read_known_names


class NamedMembers:
    def __init__(self, given: Sequence[str], state: TopologyState) -> None:
        self._given = given
        self._state = state
        self._names_by_id: dict[str, str] | None = None

    async def resolve_names(
        self, policy: Policy, discovery: Discovery, observation: Observation, record: RunRecord
    ) -> Policy:
        """Replace the names in the policy by IDs, once, so that a replacement is not taken for the member.

        :raises RoundAborted: a name matches several members, or is unknown and may be a member's misspelt name.
        """
        if self._names_by_id is not None:
            return replace(policy, remove=tuple(self._names_by_id))
        if not self._given or not observation.peer_lists:
            return policy
        known = self._state.table.source_names_by_member_id
        pods = find_pods(self._state.store.state)
        found = {
            given: find_members(given, observation, known) or find_members_of_pod(given, discovery, observation, pods)
            for given in self._given
        }
        if absent := [given for given, members in found.items() if not members]:
            ever_seen = discovery.names | self._state.run_log.read_known_names()
            new, named = [given for given in absent if given not in ever_seen], self._state.context.named_hosts
            by_host = await _find_by_other_names(new, ever_seen, named, discovery, observation)
            for given in new:
                if members := by_host.get(given) or self._find_by_former_host(given, discovery, observation):
                    by_host[given] = members
            found |= by_host
            unknown = record.extras.unknown_names = [given for given in new if given not in by_host]
            others = set(prune_candidates(discovery, observation, policy)).difference(*found.values())
            may_be_misspelt = unknown if others or observation.member_table else ()
            found = {given: members for given, members in found.items() if members or given in may_be_misspelt}
        problems = [describe_bad_name(given, members, observation) for given, members in found.items()]
        if any(problems):
            raise RoundAborted(f"remove: {'; '.join(filter(None, problems))}. Nothing was changed")
        for given in record.extras.unknown_names:
            cause = f"remove: {describe_bad_name(given, [], observation)}"
            record.add_finding(Finding(cause, Code.OPTION_IGNORED, "Check the spelling, unless the node has stopped"))
        self._state.evictions.approve(one for (one,) in found.values())
        self._names_by_id = {observation.member_key(one): one for (one,) in found.values()}
        return replace(policy, remove=tuple(self._names_by_id))

    def _find_by_former_host(self, given: str, discovery: Discovery, observation: Observation) -> list[str]:
        """Return the unlisted members that the source listed as this inventory host in an earlier run."""
        aliases = dict(self._state.store.state.aliases)
        nodes = aliases.pop(given, frozenset())
        if nodes & discovery.names.union(*aliases.values()):  # another host may have taken over the node's name
            return []
        known = self._state.table.source_names_by_member_id
        return [
            one
            for one in sorted(observation.members - discovery.names)
            if observation.name_in_source(one, known) in nodes
        ]

    def fail_if_one_stays(self, record: RunRecord, check_mode: bool) -> None:
        plan = record.plan_without_impossible_connects
        if self._given and self._names_by_id is None:
            raise RoundAborted("remove: nothing was removed, because no member of the cluster could be read")
        if self._names_by_id and record.discovery and plan:
            # A wiped server may have joined again under the ID that was removed.
            gone = record.events.pruned_nodes - record.observation.members
            keys = {key for key, name in self._names_by_id.items() if name not in gone}
            kept = list(explain_kept_members(keys, record.discovery, record.observation, plan, check_mode))
            if kept and record.lock_holder:
                kept = [f"nothing was removed, because {record.lock_holder} is changing this cluster. Run again"]
            elif len(kept) == len(
                refused := {one.node for one in plan.refusals if record.observation.member_key(one.node) in keys}
            ):
                record.refused_by_name = refused
            if kept:
                raise RoundAborted(f"remove: {'; '.join(kept)}")


async def _find_by_other_names(
    names: Sequence[str], ever_seen: Set[str], named: NamedHosts, discovery: Discovery, observation: Observation
) -> dict[str, list[str]]:
    """Return the members that each known address or inventory host stands for: none if its node has left.

    :raises RoundAborted: a name may mean several nodes.
    """
    if not names:
        return {}
    known = await read_known_names({*discovery.names, *observation.members}, named, discovery, observation, False)
    found = {}
    for given in names:
        nodes = known.find(given)
        if nodes[1:]:
            keys = abbreviate_names(map(observation.member_key, nodes))
            raise RoundAborted(f"remove: {given!r} matches {keys}. Name one of them. Nothing was changed")
        # A listed node that is no member may be the replacement of the member that was meant.
        if not nodes or nodes[0] not in observation.members:
            continue
        # Hosts may share an address for SSH.
        if (hosts := known.hosts.get(nodes[0], ()))[1:] and given not in known.nodes[nodes[0]].names:
            raise RoundAborted(
                f"remove: {given!r} is ambiguous, because {nodes[0]} matches the hosts {abbreviate_names(hosts)}. Use "
                "the member's name. Nothing was changed"
            )
        found[given] = list(nodes)
    if rest := [given for given in names if not known.find(given)]:
        former = await read_known_names([one for one in ever_seen if "@" in one], named, discovery, observation, False)
        found |= {given: [] for given in rest if former.find(given)}
    return found
