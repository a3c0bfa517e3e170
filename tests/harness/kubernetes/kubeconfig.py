# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes a kubeconfig for the double or for a test cluster."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml


def write_kubeconfig(
    path: Path, server: str, ca_cert: Path | str, user: Mapping[str, Any], namespace: str | None = None
) -> None:
    """Write a kubeconfig with the single context ``tests``, readable only by its owner."""
    context = {"cluster": "tests", "user": "tests", **({"namespace": namespace} if namespace else {})}
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "tests",
        "clusters": [{"name": "tests", "cluster": {"server": server, "certificate-authority": str(ca_cert)}}],
        "users": [{"name": "tests", "user": dict(user)}],
        "contexts": [{"name": "tests", "context": context}],
    }
    path.touch(mode=0o600)
    path.write_text(yaml.safe_dump(content))
