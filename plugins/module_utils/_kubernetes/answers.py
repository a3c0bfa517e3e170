# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages in refusals of the API server, or of a proxy that answers in its place."""

from __future__ import annotations

import json
import re
from typing import Any, Mapping, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._io.secrets import mask
from ansible_collections.selfheal.cluster.plugins.module_utils._io.text import one_line
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.auth import ApiConnection

LONGEST_DELAY = 300.0
_SECONDS = re.compile(r"[0-9]{1,9}")


def message_of(connection: ApiConnection, body: bytes, headers: Mapping[str, str]) -> str:
    """The message of the server's Status object. It is untrusted text: shortened, on one line, without secrets."""
    try:
        message = json.loads(body)["message"]
    except (ValueError, RecursionError, KeyError, TypeError):
        message = None
    if not isinstance(message, str):
        content = headers.get("Content-Type") or "no content type"
        return f"(no answer of a Kubernetes API server, but {content[:80]!r})"
    return cleared(connection, message)


def says_gone(body: bytes, pod: str) -> bool:
    """Whether the server itself has no such pod. It answers 404 to a wrong path too, and so does a proxy."""
    try:
        return bool(json.loads(body)["message"] == f'pods "{pod}" not found')
    except (ValueError, RecursionError, KeyError, TypeError):
        return False


def cleared(connection: ApiConnection, message: Any) -> str:
    """A message of the server, made safe to show."""
    if not isinstance(message, str):
        return "(no message)"
    return one_line(mask(message, connection.secrets))


def requested_delay(headers: Mapping[str, str]) -> float:
    """The seconds that a server asks to wait, up to LONGEST_DELAY; 0 where it asks for none, or gives a date."""
    text = headers.get("Retry-After") or ""
    return min(float(text), LONGEST_DELAY) if _SECONDS.fullmatch(text) else 0.0


def retry_delay(status: int, headers: Mapping[str, str]) -> Optional[float]:
    """Return the seconds after which to repeat a request: for a 429 or a 5xx with ``Retry-After``, otherwise None."""
    if (status == 429 or status >= 500) and _SECONDS.fullmatch(headers.get("Retry-After") or ""):
        return requested_delay(headers)
    return None


def root_of(error: BaseException) -> BaseException:
    """The innermost error: urllib3 wraps the useful one in others that repeat the URL."""
    inner = error.__cause__ or next((arg for arg in error.args if isinstance(arg, BaseException)), None)
    return root_of(inner) if inner is not None else error
