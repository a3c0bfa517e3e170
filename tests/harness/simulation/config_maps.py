# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ConfigMaps of one namespace in memory, for runs in virtual time whose ``memory`` is ``kubernetes://``."""

import copy
import itertools
from collections.abc import Callable

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.config_maps import ConfigMap, ConflictError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import namespace, state_object
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading, iso_time


class SimulatedConfigMaps:
    """Replaces ``ConfigMapClient``. The API server and the controller both read ``clock``."""

    def __init__(self, clock: Callable[[], ClockReading], monkeypatch: pytest.MonkeyPatch) -> None:
        self.objects: dict[str, ConfigMap] = {}
        self._clock, self._versions = clock, itertools.count(1)
        monkeypatch.setattr(namespace, "ConfigMapClient", lambda _connect, _namespace: self)
        monkeypatch.setattr(state_object, "now", clock)

    def server_time(self) -> float:
        return self._clock().wall

    def get(self, name: str) -> ConfigMap | None:
        return copy.deepcopy(self.objects.get(name))

    def list(self, _label_selector: str) -> dict[str, ConfigMap]:
        return copy.deepcopy(self.objects)

    def write(self, content: ConfigMap, is_dry_run: bool = False) -> ConfigMap:
        metadata, version = content["metadata"], str(next(self._versions))
        stored = self.objects.get(metadata["name"], {"metadata": {}})["metadata"]
        if metadata.get("resourceVersion") != stored.get("resourceVersion"):
            raise ConflictError
        created = {"uid": version, "creationTimestamp": iso_time(self.server_time())}
        written = {**content, "metadata": {**created, **metadata, "resourceVersion": version}}
        if not is_dry_run:
            self.objects[metadata["name"]] = copy.deepcopy(written)
        return written

    def close(self) -> None:
        pass
