# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a schedule from ignoring a pause: one that is in force now, and later ones on this controller."""

import json
import os
import shlex
import socket
from collections.abc import Collection, Iterator, Mapping, Sequence
from hashlib import sha256
from pathlib import Path
from typing import Any

from ...module_utils._state.config_maps.address import SCHEME
from ...module_utils._state.directories.files import StateFiles
from ...module_utils._state.document.clock import iso_time, now
from ...module_utils._state.document.schema import State
from ...module_utils._state.identity import schedules
from ...module_utils._state.identity.definitions import defines_topology, hash_written_source, read_topologies
from ...module_utils._state.identity.namesakes import label_file, label_inventories
from ...module_utils._state.identity.sameness import ClusterDescription, Likeness, compare_clusters
from ...module_utils._state.safeguards.other_pauses import StoredPause, list_pauses
from ...module_utils._state.safeguards.pause import describe_pause
from .._inventory.raw_text import is_cluster_file
from .._inventory.source_options import PluginError
from .scheduled_cluster import describe_scheduled_cluster


class ScheduledTopologies:
    """The topologies of a schedule, as its cluster files on this controller have them.

    ``full_record`` is stored with the schedule. ``record`` is the part that this controller may rely on.

    :param inventories: the schedule's inventory files and directories.
    :param names: the names of its topologies, if they are known. An encrypted file does not show them.
    :param tried: what a trial has found out about each topology.
    :param may_move_state: whether the runs may get a ``memory`` that neither the files nor a trial show.
    """

    def __init__(
        self,
        name: str,
        place: str,
        inventories: Sequence[str],
        names: Sequence[str],
        tried: Mapping[str, Mapping[str, Any]] = frozendict(),
        may_move_state: bool = False,
    ) -> None:
        paths = [Path(os.path.abspath(one)) for one in inventories]
        files = [file for path in paths for file in _find_cluster_files(path)]
        self._inventories = label_inventories(str(path) for path in paths if str(path) not in files)
        file_of = {str(key): path for path in files for key in read_topologies(path) or ()}
        self._written: dict[str, Mapping[str, Any]] = {
            str(key): options if isinstance(options, Mapping) else {}
            for path in files
            for key, options in (read_topologies(path) or {}).items()
        }
        topologies = sorted({*names, *self._written})
        clusters = {
            one: describe_scheduled_cluster(one, file_of.get(one), self._written.get(one, {}), tried.get(one, {}))
            for one in topologies
        }
        for key, cluster in clusters.items():
            if may_move_state or not place.startswith("host ") or (self._inventories and key not in tried):
                cluster.pop("folder", None)
        for cluster in (one for one in clusters.values() if one["is_template"]):
            cluster["inventories"] = self._inventories
        self.full_record = schedules.ScheduleRecord(name, place, topologies, [*map(label_file, files)], clusters)
        if not (place.startswith("host ") or self._inventories):
            # An installation in another Kubernetes cluster, with other values for the templates, has the same record.
            clusters = {
                key: {**one, "nodes": {}, "sources": ""} if one["is_template"] else one for key, one in clusters.items()
            }
        self.record = self.full_record._replace(clusters=clusters)

    def refuse_unseen_pauses(self, unpaused: Collection[str] | None, is_cron: bool = False) -> None:
        """Raise ``PluginError`` if this controller has a pause for a topology that the schedule would not pause.

        :param unpaused: the topologies that a trial found not paused, or None without a trial.
        :param is_cron: whether the back end is cron. A switch to or from systemd deletes the state with its pause.
        """
        directories = {os.path.expanduser(str(one.get("memory"))) for one in self._written.values()}
        backends = [StateFiles(os.path.join(one, "any")) for one in directories if os.path.isabs(one)]
        here = schedules.read_public_record(self.record.name)
        notices = schedules.list_notices(self.record.name) if here and here.place == self.record.place else []
        pauses = list(list_pauses(backends, now()))
        notified = {one.pause for one in pauses if Path(one.location) in notices}
        for stored in (one for one in pauses if one.pause not in notified):
            for name in self._find_topologies(stored.state):
                if (name in unpaused) if unpaused is not None else not self._would_obey(name, stored, is_cron):
                    raise PluginError(
                        f"topology {name!r} is paused: {describe_pause(stored.pause)}. The schedule would not see that "
                        "pause, so it was not installed. End the pause, or set paused_until: "
                        f'"{iso_time(stored.pause.until)}" in the topology{_describe_former_name(name, stored)}'
                    )

    def _find_topologies(self, state: State) -> list[str]:
        """Return the schedule's topologies that a stored pause is for, under their present names."""
        paused, record = ClusterDescription.of_pause(state), self.record
        if not defines_topology(paused.file, state.topology) and paused.label not in record.files:
            paused = paused._replace(definition="")  # a task or an encrypted file
        found = [
            name
            for name in record.topologies
            if compare_clusters(paused, ClusterDescription.of_schedule(record, name, paused)) >= Likeness.UNKNOWN
        ]
        if found or state.topology in record.topologies or paused.label not in record.files:
            return found
        names = read_topologies(paused.file) or ()
        return [name for name in names if hash_written_source(paused.file, name) == paused.definition]

    def _would_obey(self, name: str, stored: StoredPause, is_cron: bool) -> bool:
        """Judge by the cluster file whether the schedule would be paused for as long."""
        written = self._written.get(name, {})
        directory, memory = os.path.dirname(stored.location), written.get("memory")
        if self.record.place.startswith("host ") and os.path.expanduser(str(memory)).rstrip("/") == directory:
            return True
        is_default = self.record.place == "host localhost" and memory is None
        if is_default and directory == schedules.list_state_directories(self.record.name)[1 if is_cron else 0]:
            return True
        return self.record.describe(name).paused_until >= int(stored.pause.until)

    def keep_record(self, is_present: bool) -> None:
        """Write or delete this controller's record, by which ``pause`` knows of a schedule with another state."""
        path = plain = schedules.record_path(self.record)
        if self._inventories and any(self.record.describe(name).is_template for name in self.record.topologies):
            # With other inventories, the same files may be installed in another Kubernetes cluster.
            path = plain.with_suffix(f".{sha256(str(self._inventories).encode()).hexdigest()[:16]}.json")
        shared = {name for name, one in self._written.items() if str(one.get("memory")).startswith(SCHEME)}
        apart = [name for name in self.record.topologies if name not in shared]
        content = json.dumps(self.record._replace(topologies=apart, controller=socket.gethostname())._asdict())
        outdated = {path, plain}
        if not self.record.files:  # a removal needs no cluster files
            outdated.update(path.parent.glob(f"{plain.name.rpartition('-')[0]}-*"))
        elif path == plain:
            outdated.update(path.parent.glob(f"{plain.stem}.*"))
        try:
            if is_present and apart:
                outdated = outdated - {path} if self.record.files else set()
                path.parent.mkdir(0o700, parents=True, exist_ok=True)
                if not (path.exists() and path.read_text() == content):  # its time shows when the schedule changed
                    path.write_text(content)
            for one in outdated:
                one.unlink(missing_ok=True)
        except OSError as error:
            raise PluginError(f"the schedule's record {path} cannot be written: {error.strerror}") from error


def _describe_former_name(name: str, stored: StoredPause) -> str:
    if name == stored.state.topology:
        return ""
    delete = f"rm -r {shlex.quote(stored.location)}"
    return f". The pause was set for {stored.state.topology!r}. If that was another cluster, run `{delete}`"


def _find_cluster_files(inventory: Path) -> Iterator[str]:
    paths = sorted(inventory.rglob("*")) if inventory.is_dir() else [inventory]
    return (str(path) for path in paths if is_cluster_file(str(path)) and path.is_file())
