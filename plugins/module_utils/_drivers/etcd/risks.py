# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the settings of etcd members that endanger the cluster, a join or a stop. No I/O."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any

from ..._model.findings import Refusal
from ..._model.member_table import MemberTable
from ..._model.nodes import Node
from ..._model.readiness import FORCE, StopRisk
from ..._model.reasons import Reason
from .etcdctl import format_etcdctl
from .replies import Snapshot
from .settings import FORCE_NEW_CLUSTER, NO_FSYNC, QUOTA, SHARED_FLAGS, find_service_flags, format_quota

_NEARLY_FULL = 0.9
"""The fraction of its quota from which a database counts as nearly full."""
_RELEASE = re.compile(r"(\d{1,4})\.(\d{1,4})\.")
_ALLOW_PATHS = "Let the controller GET {} on the client port"
FREE_SPACE = (
    f"raise --{QUOTA}, or compact the database, which discards old revisions, and defragment each member in turn"
)


class SettingsRisks:
    """The risks that follow from the settings of the members that responded in one observation."""

    def __init__(self, table: MemberTable, snapshot: Snapshot, config: Mapping[str, Any]) -> None:
        self._table = table
        self._snapshot = snapshot
        self._config = config
        reports = snapshot.responding_reports
        by_name = {snapshot.member_names_by_id[member_id]: report for member_id, report in reports.items()}
        self._reports = dict(sorted(by_name.items()))
        self._voters = [entry.name for entry in table.voters if entry.name in by_name]
        self._quotas = {name: one.settings.quota for name, one in self._reports.items() if one.settings.quota}
        versions = {name: _RELEASE.match(one.details.version or "") for name, one in self._reports.items()}
        self._releases = {name: (int(found[1]), int(found[2])) for name, found in versions.items() if found}

    def faults(self) -> Iterator[str]:
        """Yield the settings with which one restart breaks the cluster."""
        if len(self._table.entries) > 1:
            yield from map(_describe_forced_cluster, self._members_with_flag(FORCE_NEW_CLUSTER))

    def warnings(self, nodes: Mapping[str, Node]) -> Iterator[str]:
        """Yield the settings that can cost data or service later. ``nodes``: the desired nodes, by name."""
        yield from self._quota_warnings()
        yield from self._differing_flag_warnings()
        yield from self._version_warnings()
        yield from self._shared_host_warnings(nodes)
        yield from map(_describe_missing_fsync, self._members_with_flag(NO_FSYNC))
        if self._table.missing or len(self._table.voters) < len(self._table.entries):
            yield from self._new_member_warnings()

    def refused_joins(self) -> Iterator[tuple[str, Refusal]]:
        """Yield ``(name, refusal)`` for each node that must not be added or promoted."""
        refusals = {
            **dict.fromkeys(sorted(self._table.missing), self._why_cluster_must_not_grow()),
            **{name: self._why_learner_must_not_vote(name) for name in self._reports if name not in self._voters},
        }
        yield from ((name, refusal) for name, refusal in refusals.items() if refusal)

    def stop_risks(self) -> Iterator[StopRisk]:
        for name in self._members_with_flag(NO_FSYNC):
            yield StopRisk.of(name, _describe_missing_fsync(name))
        for name, report in self._reports.items() if len(self._table.entries) > 1 else ():
            if FORCE_NEW_CLUSTER in report.settings.flags:
                yield StopRisk.of(name, _describe_forced_cluster(name), Reason.SPLIT)
            elif not report.settings.command_line:
                cause = (
                    f"the flags of {name} could not be read. {_ALLOW_PATHS.format('/debug/vars')}. Otherwise {name} "
                    f"may restart with --{FORCE_NEW_CLUSTER}, split off, and accept writes that the cluster lacks"
                )
                yield StopRisk.of(name, cause, loses=(f"flags:{name}",))

    def _members_with_flag(self, flag: str) -> list[str]:
        return [name for name, report in self._reports.items() if flag in report.settings.flags]

    def _why_cluster_must_not_grow(self) -> Refusal | None:
        # In a larger cluster the damage is possible already, and a refusal would only delay repairs.
        for name in self._members_with_flag(FORCE_NEW_CLUSTER) if len(self._table.entries) == 1 else ():
            return Refusal(_describe_forced_cluster(name), Reason.DATA)
        return None

    def _why_learner_must_not_vote(self, name: str) -> Refusal | None:
        if name in self._members_with_flag(FORCE_NEW_CLUSTER):
            return Refusal(_describe_forced_cluster(name), Reason.DATA)
        quota, needed = self._quotas.get(name), min(filter(None, map(self._quotas.get, self._voters)), default=0)
        size = max(report.details.extra.get("db_size") or 0 for report in self._reports.values())
        if quota and quota < needed and size >= _NEARLY_FULL * quota:
            return Refusal(
                f"the learner's quota of {quota} bytes is too small for the database, and one full member makes etcd "
                f"refuse all writes. Restart the learner with --{QUOTA} {format_quota(needed)}",
                Reason.DATA,
            )
        oldest = min(filter(None, map(self._releases.get, self._voters)), default=None)
        if oldest and self._releases.get(name, oldest) > (oldest[0], oldest[1] + 1):
            return Refusal(
                f"the learner runs etcd {_format_release(self._releases[name])} and a voter runs "
                f"{_format_release(oldest)}, but etcd upgrades by one minor version at a time. Upgrade the voters, or "
                f"stop the learner and add {self._reports[name].id} to driver_config.lost",
                Reason.OTHER_VERSION,
            )
        return None

    def _quota_warnings(self) -> Iterator[str]:
        sizes = {name: self._reports[name].details.extra.get("db_size") or 0 for name in self._quotas}
        full = [name for name, quota in self._quotas.items() if sizes[name] >= _NEARLY_FULL * quota]
        if full:
            yield (
                f"the database of {', '.join(full)} uses at least {100 * _NEARLY_FULL:.0f} % of its quota, and one "
                f"full member makes etcd refuse all writes: {FREE_SPACE}"
            )
        if len(set(self._quotas.values())) > 1:
            quotas = _format_values({name: format_quota(quota) for name, quota in self._quotas.items()})
            yield f"--{QUOTA} differs ({quotas}), and the smallest quota limits the whole cluster: set one value"

    def _differing_flag_warnings(self) -> Iterator[str]:
        lines = {name: one.settings.command_line for name, one in self._reports.items() if one.settings.command_line}
        for flag in SHARED_FLAGS:
            # A member that gets its URLs from the environment may get the missing flag from there too.
            values = {
                name: line.flags.get(flag, "not set")
                for name, line in lines.items()
                if line.has_urls or flag in line.flags
            }
            if len(set(values.values())) > 1:
                yield (
                    f"--{flag} differs ({_format_values(values)}), so the cluster behaves differently after a member "
                    "stops or the leader changes: set one value"
                )

    def _version_warnings(self) -> Iterator[str]:
        target = max((report.settings.downgrade for report in self._reports.values()), default="")
        if target:
            yield (
                f"a downgrade to etcd {target} is in progress, so start new members with that version: finish the "
                f"downgrade, or run: {format_etcdctl(self._snapshot, self._config, 'downgrade', 'cancel')}"
            )
        elif len(set(self._releases.values())) > 1:
            versions = _format_values({name: _format_release(one) for name, one in self._releases.items()})
            yield (
                f"the members run different etcd versions ({versions}). Once the last member with the oldest version "
                "is upgraded or removed, that version can no longer join"
            )

    def _shared_host_warnings(self, nodes: Mapping[str, Node]) -> Iterator[str]:
        """Warn if the voters tolerate a failure, but not the failure of one host."""
        machines = self._snapshot.locate_machines(self._table, nodes)
        hosts = Counter(machines[entry.name] for entry in self._table.voters)
        voters = len(self._table.voters)
        for host, count in sorted(hosts.items()):
            if count > voters - self._table.quorum > 0:
                yield (
                    f"{count} of {voters} voters run on {host}, so the quorum is lost if that host fails: move voters "
                    "to other hosts"
                )

    def _new_member_warnings(self) -> Iterator[str]:
        """Warn about the settings that the start options of a new member lack."""
        service = find_service_flags([self._reports[name].settings for name in self._voters])
        if service:
            flags = " ".join(f"--{flag}={value}" for flag, value in service.items())
            yield f"a new member needs its start options, and these flags from the voters' service definition: {flags}"
        if not any(name in self._quotas for name in self._voters):
            yield (
                f"the voters' quota could not be read, so give a new member the same --{QUOTA} yourself. "
                f"{_ALLOW_PATHS.format('/metrics')}"
            )
        lines = [self._reports[name].settings.command_line for name in self._voters]
        if any(line and not line.has_urls for line in lines):
            yield (
                "the voters take settings from their environment or a configuration file, which etcd does not show. "
                "Give a new member the same timeouts, request limits and compaction settings yourself"
            )
        unread = [name for name, report in self._reports.items() if not report.settings.command_line]
        if unread:
            yield (
                f"the flags of {', '.join(unread)} could not be read, so compare a new member's flags with the "
                f"voters' flags yourself. {_ALLOW_PATHS.format('/debug/vars')}"
            )


def _describe_forced_cluster(name: str) -> str:
    return (
        f"{name} runs with --{FORCE_NEW_CLUSTER}, so at its next start it drops all other members and accepts writes "
        "on its own. Remove the flag from its service definition, and then restart it. A rolling restart needs "
        f"{FORCE}"
    )


def _describe_missing_fsync(name: str) -> str:
    return (
        f"{name} runs with --{NO_FSYNC}, so it loses acknowledged writes if its host crashes or loses power: remove "
        "the flag"
    )


def _format_release(release: tuple[int, int]) -> str:
    return f"{release[0]}.{release[1]}"


def _format_values(values: Mapping[str, str]) -> str:
    return ", ".join(f"{name}: {value}" for name, value in values.items())
