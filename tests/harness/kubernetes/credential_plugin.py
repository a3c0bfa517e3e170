# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A credential plugin for the double, which counts its runs."""

import json
from pathlib import Path
from typing import Any

from tests.harness.kubernetes.double import KubeDouble

_VERSION = "client.authentication.k8s.io/v1"
NEVER = "2999-01-01T00:00:00Z"


class CredentialPlugin:
    """A credential plugin that returns the double's token by default."""

    def __init__(self, api: KubeDouble, directory: Path) -> None:
        self._api, self._directory = api, directory
        self.answers(NEVER)

    def answers(self, expires: Any, token: str | None = None) -> None:
        status = {"token": self._api.token if token is None else token, "expirationTimestamp": expires}
        (self._directory / "answer").write_text(json.dumps({"apiVersion": _VERSION, "status": status}))

    def kubeconfig(self, profile: str = "one") -> str:
        arguments = ["-c", 'cd "$0"; echo >>runs; cat answer', str(self._directory)]
        own = {
            "apiVersion": _VERSION,
            "command": "sh",
            "args": arguments,
            "env": [{"name": "PROFILE", "value": profile}],
        }
        return self._api.kubeconfig(self._directory / profile, user={"exec": own})

    @property
    def runs(self) -> int:
        return len((self._directory / "runs").read_text())
