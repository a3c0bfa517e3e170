# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that this client uses towards the API server, and the names that the server accepts."""

import re
from typing import Any

USER_AGENT = "ansible-selfheal.cluster"

FIELD_MANAGER = USER_AGENT
"""The name under which the API server records the fields that this client has written."""

LABEL = r"[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?"
"""The pattern of an RFC 1123 host name label, as the API server validates it."""
_LABEL = re.compile(LABEL)


def is_dns_label(name: Any) -> bool:
    """Return True if ``name`` is a valid name for a namespace or a Service."""
    return isinstance(name, str) and _LABEL.fullmatch(name) is not None
