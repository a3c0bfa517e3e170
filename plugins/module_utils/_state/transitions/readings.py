# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inputs of ``advance``: what a run has read, and what the rules must know about the run."""

from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass
from enum import Enum, auto
from typing import NamedTuple

from ..._model.nodes import Discovery, DnsAnswerMetadata
from ..._model.observation import Observation
from ..._model.policy import Policy
from ..._rules.base import Rules
from ..document.clock import ClockReading
from ..document.records import ANY_SCHEDULE, NodeList


class ProjectCopy(NamedTuple):
    """The copy of the project that a run uses: what distinguishes it from other copies, and its name in messages.

    ``key``: the same for all installations of a schedule. ``owner``: also the same for a checkout and its loop.
    ``installation``: for a schedule, the checkout and the cluster file from which it was installed.
    ``pod``: for a schedule's loop in Kubernetes, the name of its pod.
    """

    key: str = ""
    label: str = "another copy"
    is_schedule: bool = False
    owner: str = ""
    installation: str = ""
    is_loop: bool = False
    pod: str = ""

    @property
    def is_unattended(self) -> bool:
        return self.is_schedule or self.is_loop


class OwnList(NamedTuple):
    """A discovery as the list of one copy of the project.

    ``entries``: see ``list_entry``. ``key``: the ID under which the list is stored.
    ``query``: the ID of the runs whose lists differ only because a live source has changed its answer.
    ``is_whole``: whether the discovery is complete, and not unexpectedly empty.
    ``source_id``: an ID of the list, followed by an ID that copies share only if they query the same servers.
    ``pod_revision``: equal for the pods whose lists differ only because they read their sources at different times.
    ``is_stored``: whether the run stores the list.
    """

    copy: ProjectCopy
    entries: frozenset[str]
    key: str
    query: str
    is_whole: bool = True
    source_id: str = ""
    pod_revision: str = ""
    is_stored: bool = True

    @property
    def ids(self) -> tuple[str, ...]:
        return self.key, self.query

    def replaces(self, stored: NodeList) -> bool:
        """Return True if the stored list is this copy's last list."""
        return stored.copies[:1] == (self.key,) or (self.copy.is_schedule and stored.copies[:1] == (ANY_SCHEDULE,))

    def differs_from(self, stored: NodeList) -> bool:
        """Return True if the lists differ, and not only because a live source has changed its answer."""
        return stored.names != self.entries and self.query not in stored.copies

    def is_among(self, ids: Iterable[str]) -> bool:
        return not {*self.ids, *[ANY_SCHEDULE] * self.copy.is_schedule}.isdisjoint(ids)


@dataclass(frozen=True)
class Run:
    """The run that has made a reading.

    ``source``: a digest of the topology's sources, driver and scope. ``job``: the ID of a one-off job.
    ``exact_source``: a digest of the sources and the driver that also covers how the controller reaches the sources.
    ``is_read_only``: whether the run stores only evidence, as ``status`` does.
    ``interval``: the seconds between the runs of the installed schedule, if they are known.
    ``counts_time``: whether the run's polls bring a removal closer.
    ``is_remote``, ``write_delay``: see ``StateBackend``.
    """

    policy: Policy
    source: str = ""
    job: str = ""
    is_read_only: bool = False
    is_scheduled: bool = False
    interval: float | None = None
    is_first_round: bool = True
    counts_time: bool = True
    is_remote: bool = False
    write_delay: float = 0.0
    exact_source: str = ""


class SourceReading(NamedTuple):
    """A discovery, even a failed one.

    ``attempt``: 0 for a round's first discovery, and higher for those that confirm a removal.
    ``answers``: for each DNS query, the answer with the longest TTL that the run has seen.
    ``may_sample``: whether the source may return only a sample of its nodes.
    ``lacks_cross_check``: whether the source has a second check for running nodes, which this discovery left out.
    """

    run: Run
    now: ClockReading
    discovery: Discovery
    own_list: OwnList
    attempt: int = 0
    answers: Sequence[DnsAnswerMetadata] = ()
    may_sample: bool = False
    lacks_cross_check: bool = False


class Stage(Enum):
    """When the cluster was observed."""

    DRAFT = auto()  # the members may not agree yet
    FINAL = auto()  # for the plan that is applied or reported, and after its steps
    MAINTENANCE = auto()
    BEFORE_STOP = auto()  # by a maintenance that is about to begin


class Extras(NamedTuple):
    """What a run has learnt beside an observation.

    ``stopped``: the former members of a mesh whose stored process has ended.
    ``replaced``: for the ID of a member in maintenance, the listed node that has taken the member's place.
    ``listed_before_edit``: the members that the topology's state from before an edit lists.
    ``aliases``: the hosts that other topologies know under a name in ``policy.protect``.
    """

    stopped: Set[str] = frozenset()
    replaced: Mapping[str, str] = frozendict()
    listed_before_edit: Set[str] = frozenset()
    aliases: Mapping[str, frozenset[str]] = frozendict()


class ClusterReading(NamedTuple):
    """An observation of the nodes of a discovery.

    ``needs_addresses``: whether the driver's member table has only names.
    ``polled_at``: the time of the run's last discovery, if that counted as a poll.
    """

    run: Run
    now: ClockReading
    discovery: Discovery
    own_list: OwnList
    observation: Observation
    rules: Rules
    stage: Stage = Stage.DRAFT
    needs_addresses: bool = False
    polled_at: float | None = None
    extras: Extras = Extras()

    @property
    def has_listed_node_answered(self) -> bool:
        return not self.discovery.names.isdisjoint(self.observation.peer_lists)
