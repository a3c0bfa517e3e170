# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ConfigMap that holds one topology's state, history and lock, and the compare-and-set loop that changes it."""

import random
import secrets
import threading
import time
from collections.abc import Callable, Mapping
from typing import Any

from ..._kubernetes.config_maps import ConfigMap, ConflictError
from ..document.clock import ClockReading, now
from ..storage.backend import LostStateError, StateError
from .address import object_name
from .namespace import LABELS, StateNamespace

FORMAT = 1
"""The version of the object's layout. The document in ``state.json`` has its own version."""
STATE_KEY, HISTORY_KEY, LOCK_KEY = "state.json", "changes.jsonl", "lock.json"
_FORMAT_ANNOTATION, _TOPOLOGY_ANNOTATION = "selfheal.cluster/format", "selfheal.cluster/topology"
_WRITES_ANNOTATION = "selfheal.cluster/writes"
"""The IDs of the last writes, by which a writer that got no response finds out that its write took effect."""
_KEPT_WRITES = 16
_MAX_ATTEMPTS = 10
_RETRY_DELAY = 0.02

type Data = dict[str, str]


class StateObject:
    """A cached copy of the ConfigMap. The thread that renews the lock shares it. All errors are ``StateError``.

    ``mutex``: keeps this process's threads from working on the object at the same time.
    """

    def __init__(self, namespace: StateNamespace, topology: str) -> None:
        self.namespace = namespace
        self.name = object_name(topology)
        self.location = f"{namespace.location}/{self.name}"
        self.mutex = threading.RLock()
        self._topology = topology
        self._cached: ConfigMap | None = None
        self._is_first_read = True

    def clock(self) -> ClockReading:
        """Return the API server's time. The controller's time stands in only if the server has never responded."""
        local, server = now(), self.namespace.client.server_time()
        return ClockReading("", local.seconds, local.wall if server is None else server)

    def expire_cache(self) -> None:
        with self.mutex:
            self._cached, self._is_first_read = None, False

    def read(self) -> Data:
        """Return the object's data, which is empty if the object does not exist."""
        with self.mutex:
            if self._cached is None:
                if self._is_first_read:
                    found = self.namespace.list_objects(exact=False).get(self.name)
                else:
                    with self.namespace.translate_errors():
                        found = self.namespace.client.get(self.name)
                self._cached = self._check_format(found) if found else {"metadata": {"name": self.name}}
            return dict(self._cached.get("data") or {})

    def read_metadata(self) -> Mapping[str, Any]:
        with self.mutex:
            self.read()
            return dict((self._cached or {})["metadata"])

    def modify(self, change: Callable[[Data], Data | None]) -> None:
        """Replace the data with what ``change`` makes of its newest version. If that is None, nothing is written.

        The change takes effect once, even if a response is lost and the repeated request causes a conflict.
        """
        write_id = secrets.token_hex(4)
        with self.mutex:
            for attempt in range(_MAX_ATTEMPTS):
                if write_id in _last_writes(self.read_metadata()):
                    return
                data = change(self.read())
                if data is None or self._try_to_write(data, write_id):
                    return
                time.sleep(random.uniform(0, _RETRY_DELAY * attempt**2))  # noqa: S311 - spreads the retries
        raise StateError(
            f"the state in {self.location} (option memory) cannot be written, because other runs keep changing it",
            is_temporary=True,
        )

    def check_writable(self) -> None:
        """Have the API server check a write without making it."""
        with self.mutex:
            self._try_to_write(self.read(), "", is_dry_run=True)
            self.expire_cache()

    def damaged_error(self, problem: str = "is damaged", kind: type[StateError] = LostStateError) -> StateError:
        return kind(
            f"the state in {self.location} (option memory) {problem}. To reset the state, which also ends a pause "
            f"and all maintenance, run `{self.namespace.delete_command(self.name)}`"
        )

    def newer_version_error(self) -> StateError:
        return StateError(
            f"the state in {self.location} (option memory) was written by a newer selfheal.cluster. Update the "
            "collection on this controller"
        )

    def _try_to_write(self, data: Data, write_id: str, is_dry_run: bool = False) -> bool:
        stored = self._cached or {}
        self.expire_cache()  # a write that fails may still take effect
        if stored.get("immutable"):
            raise self.damaged_error(
                "cannot be written, because its ConfigMap is immutable. If an admission policy sets that field, exempt "
                "the ConfigMap first",
                StateError,
            )
        metadata = stored["metadata"]
        metadata = {
            **{key: value for key, value in metadata.items() if key != "managedFields"},
            "labels": {**(metadata.get("labels") or {}), **LABELS},
            "annotations": {
                **(metadata.get("annotations") or {}),
                _FORMAT_ANNOTATION: str(FORMAT),
                _TOPOLOGY_ANNOTATION: self._topology,
                _WRITES_ANNOTATION: " ".join([*_last_writes(metadata), write_id][-_KEPT_WRITES:]),
            },
        }
        try:
            with self.namespace.translate_errors():
                self._cached = self.namespace.client.write({"metadata": metadata, "data": data}, is_dry_run)
        except ConflictError:
            return False
        return True

    def _check_format(self, found: ConfigMap) -> ConfigMap:
        metadata = found["metadata"]
        version = (metadata.get("annotations") or {}).get(_FORMAT_ANNOTATION, "")
        if version.isdecimal() and int(version) > FORMAT:
            raise self.newer_version_error()
        if version == str(FORMAT):
            return found
        if version or LABELS.items() <= (metadata.get("labels") or {}).items():
            raise self.damaged_error()
        raise StateError(
            f"the ConfigMap {self.location} (option memory) was not created by selfheal.cluster. If it is meant for "
            "this state, delete it: a run creates it. Otherwise rename the topology, or use another namespace"
        )


def _last_writes(metadata: Mapping[str, Any]) -> list[str]:
    return str((metadata.get("annotations") or {}).get(_WRITES_ANNOTATION, "")).split()
