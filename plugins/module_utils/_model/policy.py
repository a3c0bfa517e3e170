# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The policy: the safety limits on changes to a cluster, such as which members may be pruned and how many."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields, replace
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from .findings import Refusal
from .nodes import Discovery

SECONDS_PER_DAY = 86400
DURATION = "duration"
PRUNE_WINDOW = 5 * 60
"""Seconds for which a prune counts towards ``max_prune``."""
REJOIN_WINDOW = 10 * 60
"""Seconds during which a node is not made to rejoin a second time, and a connect that did not last is counted.

Without this limit, members that permanently reject each other would rejoin in every run, breaking other links each
time.
"""


def format_minutes(seconds: int) -> str:
    """Format seconds as whole minutes for a message."""
    return f"{seconds // 60} minutes"


@dataclass(frozen=True)
class AbsenceEvidence:
    """How long each member has been missing from the discovery source, and whether other topologies still list it.

    ``missing``: for each unlisted member, the seconds of absence that count towards ``policy.absent_for``.
    ``samples``: a message set if the source returns only some of its nodes, so that an absence proves nothing.
    ``elapsed``: for each unlisted member, the seconds since the first poll that omitted it.
    ``stopped``: for each unlisted member of a table that has run, the seconds that count since it stopped.
    ``claimed``: maps each node that another topology may list to its refusal.
    ``claimed_before_edit``: the claimed nodes that only unscheduled versions of this topology list.
    ``known``: maps member IDs to their names in the source.
    ``ran_on``: maps member IDs to the listed nodes on which earlier runs saw these members running.
    ``pods``: maps member IDs to the pods in which these members ran, or to nothing if they ran elsewhere.
    ``old_side``: the former members that run apart, and that ``policy.handover_for`` links to the listed nodes.
    ``returned``: the running members that a run has disconnected, and that are back.
    ``of_other_lists``: in a schedule, the nodes that only other lists have had, with the run that listed each.
    ``restarted``: the nodes whose delay a schedule keeps restarting, with their refusals.
    ``only_generated``: with written and generated sources, the members that only a generated source has listed.
    ``never_listed``: the members that a schedule has seen running, and that its frozen list may simply not know.
    ``once_listed``: the members that the source has listed and now omits.
    ``aliases``: maps other names of nodes, such as those of their inventory hosts, to their names or hosts.
    ``cached_for``: the seconds for which a DNS cache may repeat the last answer, which would not count as a poll.
    ``last_poll_age``: the seconds since the last answer that counted as a poll.
    ``omissions``: for each unlisted member, how many polls in a row have omitted it. None unless a cache matters.
    ``stale``: the refusal if each answer of this round may be an expired record from a DNS cache.
    ``clock``: a function that converts an age in seconds to a Unix time. None if polls are not stored between runs.
    ``interval``: the seconds between the runs of a working schedule that uses the state, or 0.
    ``state_problem``: why the state is unusable, if it is.
    ``no_timers``: why later runs cannot continue this run's timers, if that must be fixed before they can be of use.
    """

    missing: Mapping[str, float] = frozendict()
    samples: str = ""
    elapsed: Mapping[str, float] = frozendict()
    claimed: Mapping[str, Refusal] = frozendict()
    known: Mapping[str, str] = frozendict()
    clock: Callable[[float], float] | None = field(default=None, repr=False, compare=False)
    state_problem: str = ""
    no_timers: str = ""
    ran_on: Mapping[str, str] = frozendict()
    old_side: frozenset[str] = frozenset()
    stopped: Mapping[str, float] = frozendict()
    returned: frozenset[str] = frozenset()
    never_listed: frozenset[str] = frozenset()
    cached_for: float = 0.0
    last_poll_age: float = 0.0
    omissions: Mapping[str, int] | None = None
    stale: Refusal | None = None
    interval: float = 0.0
    once_listed: frozenset[str] = frozenset()
    aliases: Mapping[str, frozenset[str]] = frozendict()
    pods: Mapping[str, str] = frozendict()
    claimed_before_edit: frozenset[str] = frozenset()
    of_other_lists: Mapping[str, str] = frozendict()
    restarted: Mapping[str, Refusal] = frozendict()
    only_generated: frozenset[str] = frozenset()

    def seconds_absent(self, name: str) -> float:
        """Return the node's seconds of absence from the source that count towards ``policy.absent_for``, or 0."""
        return self.missing.get(name, 0.0)


class PolicyOption(NamedTuple):
    """The declaration of a key of the option ``policy``.

    ``type``: a type of Ansible's argument specification, or ``DURATION``. A list has strings.
    ``limits``: the smallest and the largest valid value.
    ``may_be_unset``: whether Ansible fills in no default, so that the default can depend on the source and the driver.
    ``is_driver_specific``: whether a driver must list the key in its options. With any other, it is an error.
    """

    type: str
    default: Any
    limits: tuple[float, float] | None = None
    choices: tuple[str, ...] = ()
    may_be_unset: bool = False
    is_driver_specific: bool = False


def _option(kind: str, default: Any, **details: Any) -> Any:
    # pylint: disable-next=invalid-field-call
    return field(default=default, metadata={PolicyOption: PolicyOption(kind, default, **details)})


@dataclass(frozen=True)
class Policy:
    """The parsed option ``policy``. Each field that ``_option`` declares is the key of the same name.

    ``prune_live``: whether running members may be pruned. With None, the driver's rules decide.
    ``absent_for``, ``absent_for_live``: how long a dead or a running member must be unlisted before it is pruned. The
    option sets both. Their defaults differ if no person writes the list.
    ``absent_from_generated``: the value of ``absent_for_live`` for such a list.
    ``include_not_ready``: whether nodes that are not ready are connected. It comes from the strategy's config.
    ``joins_published``: whether the nodes in ``Discovery.published`` are connected too. It comes from the driver.
    ``scope_of_nodes``: whether the scope is derived from the discovered nodes' basenames (the part before the ``@``).
    ``written_scopes``: for each source, the scope exactly as the user wrote it, or else the source's own default. It is
    part of the state directory's name.
    ``remove``: the option ``remove``: the only members that may be pruned, by name or ID. None if it is not set.
    ``protected_members``: the members that ``protect`` matches by another name than their own.
    ``unplaced``: the entries of ``protect`` that may be an unknown name of any member.
    """

    prune: bool = _option("bool", True)
    prune_live: bool | None = _option("bool", None)
    confirmations: int = _option("int", 2, limits=(1, 100))
    confirmation_interval: float = _option(DURATION, 2.0, limits=(0, SECONDS_PER_DAY))
    max_prune: str = _option("str", "34%")
    min_nodes: int = _option("int", 1, limits=(0, 10**6))
    allow_empty: bool = _option("bool", False)
    prune_unauthoritative: bool = _option("bool", False)
    protect: tuple[str, ...] = _option("list", ())
    scope: tuple[str, ...] = _option("list", (), may_be_unset=True)
    on_unreachable: str = _option("str", "warn", choices=("warn", "fail"))
    fence: bool = _option("bool", False)
    min_tolerance: int = _option("int", 0, limits=(0, 1000), is_driver_specific=True)
    drain: bool = _option("bool", False, is_driver_specific=True)
    accept_loss: tuple[str, ...] = _option("list", (), is_driver_specific=True)
    silent_is_dead: bool = _option("bool", False, is_driver_specific=True)
    allow_new_cluster: bool = _option("bool", False, is_driver_specific=True)
    absent_for: float = _option(DURATION, 0.0, limits=(0, 7 * SECONDS_PER_DAY), may_be_unset=True)
    handover_for: float = _option(
        DURATION, 0.0, limits=(0, 7 * SECONDS_PER_DAY), may_be_unset=True, is_driver_specific=True
    )
    absent_for_live: float = 0.0
    absent_from_generated: float = 0.0
    include_not_ready: bool = False
    joins_published: bool = False
    scope_of_nodes: bool = False
    written_scopes: tuple[tuple[str, ...], ...] = field(default=((),), compare=False)
    remove: tuple[str, ...] | None = None
    protected_members: frozenset[str] = frozenset()
    unplaced: tuple[str, ...] = ()

    def with_delay_for(self, discovery: Discovery) -> Policy:
        """Return the policy for this list. Only a discovery shows whether a plugin generates an inventory."""
        return replace(self, absent_for_live=self.absent_from_generated) if discovery.is_generated else self

    def with_resolved_scope(self, discovery: Discovery) -> Policy:
        """Return the policy, with ``scope`` (the names that may be pruned) derived from the discovered nodes.

        The scope is derived only if ``scope_of_nodes`` is set. The scope then also covers each basename (the part of a
        name before the ``@``) that a source has read from a label.
        """
        if not self.scope_of_nodes:
            return self
        labelled = [one.names for one in discovery.listings if one.sets_scope] or [discovery.names]
        found = {f"{name.partition('@')[0]}@*" for names in labelled for name in names if "@" in name}
        return replace(self, scope=tuple(sorted(found.union(self.scope))))

    def connects_if_not_ready(self, name: str, discovery: Discovery) -> bool:
        """Return True if a source that lists the node has ``include_not_ready``, or publishes it for its peers."""
        if self.joins_published and name in discovery.published:
            return True
        if not discovery.listings:
            return self.include_not_ready
        return any(one.include_not_ready and name in one.names for one in discovery.listings)

    def is_member_in_scope(self, *names: str) -> bool:
        """Return True if any of a member's names matches a pattern in ``policy.scope``."""
        return any(fnmatchcase(name, pattern) for name in names for pattern in self.scope)

    def prune_limit(self, members: int) -> int:
        """Return how many members ``max_prune`` lets a plan prune. A non-zero percentage rounds down, to at least 1."""
        if not self.max_prune.endswith("%"):
            return int(self.max_prune)
        percentage = int(self.max_prune[:-1])
        return max(1, members * percentage // 100) if percentage else 0


POLICY_OPTIONS: Mapping[str, PolicyOption] = {
    one.name: one.metadata[PolicyOption] for one in sorted(fields(Policy), key=lambda one: one.name) if one.metadata
}
