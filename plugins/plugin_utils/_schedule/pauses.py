# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a schedule from ignoring a pause: one that is in force now, and later ones on this controller."""

import json
import os
import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...module_utils._config.values import parse_time
from ...module_utils._model.errors import OptionError
from ...module_utils._state.safeguards.definitions import hash_written_source, read_topologies
from ...module_utils._state.safeguards.other_pauses import StoredPause, list_pauses
from ...module_utils._state.safeguards.pause import describe_pause
from ...module_utils._state.storage import schedules
from ...module_utils._state.storage.address import SCHEME
from ...module_utils._state.storage.clock import iso_time, now
from ...module_utils._state.storage.files import StateFiles
from ...module_utils._state.storage.namesakes import label_file
from ...module_utils._state.storage.schema import State
from .._inventory.raw_text import is_cluster_file
from .._inventory.source_options import PluginError


class ScheduledTopologies:
    """The topologies of a schedule, as its cluster files on this controller have them.

    :param inventories: the schedule's inventory files and directories.
    :param names: the names of its topologies, if they are known. An encrypted file does not show them.
    """

    def __init__(self, name: str, place: str, inventories: Sequence[str], names: Sequence[str]) -> None:
        files = [path for one in inventories for path in _find_cluster_files(Path(os.path.abspath(one)))]
        self._written: dict[str, Mapping[str, Any]] = {
            str(key): options if isinstance(options, Mapping) else {}
            for path in files
            for key, options in (read_topologies(path) or {}).items()
        }
        self.record = schedules.ScheduleRecord(name, place, sorted({*names, *self._written}), [*map(label_file, files)])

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
        paused = state.paused_cluster
        if paused and paused.label not in ("", *self.record.files):
            return []
        if state.topology in self.record.topologies:
            return [state.topology]
        file = paused.file if paused else ""
        names = read_topologies(file) or ()
        return [name for name in names if paused and hash_written_source(file, name) == paused.definition]

    def _would_obey(self, name: str, stored: StoredPause, is_cron: bool) -> bool:
        """Judge by the cluster file whether the schedule would be paused for as long."""
        written = self._written.get(name, {})
        directory, memory = os.path.dirname(stored.location), written.get("memory")
        if self.record.place.startswith("host ") and os.path.expanduser(str(memory)).rstrip("/") == directory:
            return True
        is_default = self.record.place == "host localhost" and memory is None
        if is_default and directory == schedules.list_state_directories(self.record.name)[1 if is_cron else 0]:
            return True
        with suppress(OptionError):
            return parse_time("paused_until", str(written.get("paused_until"))) >= int(stored.pause.until)
        return False

    def keep_record(self, is_present: bool) -> None:
        """Write or delete this controller's record, by which ``pause`` knows of a schedule with another state."""
        path = schedules.record_path(self.record)
        shared = {name for name, one in self._written.items() if str(one.get("memory")).startswith(SCHEME)}
        apart = [name for name in self.record.topologies if name not in shared]
        try:
            if is_present and apart:
                path.parent.mkdir(0o700, parents=True, exist_ok=True)
                path.write_text(json.dumps(self.record._replace(topologies=apart)._asdict()))
            elif self.record.files:
                path.unlink(missing_ok=True)
            else:  # a removal needs no cluster files
                for other in path.parent.glob(f"{path.name.rpartition('-')[0]}-*"):
                    other.unlink()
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
