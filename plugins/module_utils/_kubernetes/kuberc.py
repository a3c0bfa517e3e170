# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Enforces the credential plugin policy in kubectl's preferences file (kuberc), introduced in kubectl 1.35.

https://kubernetes.io/docs/reference/kubectl/kuberc/
"""

from __future__ import annotations

import os
import shutil
from typing import Any, Mapping, Optional

from .kubeconfig_files import MalformedKubeconfigError, parse_yaml_mapping

_MAX_BYTES = 1024 * 1024


def why_plugin_is_not_allowed(command: str) -> Optional[str]:
    """Return why the user's kuberc does not allow this credential plugin; None if it may run.

    An unreadable kuberc forbids every plugin. kubectl differs: it ignores an unreadable default kuberc, with a warning.
    """
    named = os.environ.get("KUBERC")
    if named == "off" or os.environ.get("KUBECTL_KUBERC", "").lower() == "false":
        return None
    path = named or os.path.expanduser("~/.kube/kuberc")
    if not named and not os.path.exists(path):
        return None
    try:
        with open(path, "rb") as file:
            problem = _why_policy_denies_plugin(command, parse_yaml_mapping(file.read(_MAX_BYTES + 1), _MAX_BYTES))
    except OSError as error:
        problem = f"it cannot be read: {error.strerror}"
    except MalformedKubeconfigError as error:
        problem = str(error)
    return problem and f"{command!r} is not allowed by the kuberc {path!r}, since {problem}"


def _why_policy_denies_plugin(command: str, preferences: Mapping[str, Any]) -> Optional[str]:
    policy = preferences.get("credentialPluginPolicy") or "AllowAll"
    entries = preferences.get("credentialPluginAllowlist")
    if policy != "Allowlist":
        if entries is not None:
            return (
                "the file has a credentialPluginAllowlist, which is valid only if its credentialPluginPolicy is "
                "Allowlist"
            )
        return None if policy == "AllowAll" else f"its credentialPluginPolicy is {str(policy)[:40]}"
    program = shutil.which(command)
    for entry in entries if isinstance(entries, list) else ():
        # kubectl 1.36 renamed the key from name to command.
        allowed = (entry.get("command") or entry.get("name")) if isinstance(entry, dict) else None
        if isinstance(allowed, str) and (allowed == command or (program and shutil.which(allowed) == program)):
            return None
    return "its credentialPluginAllowlist does not name it"
