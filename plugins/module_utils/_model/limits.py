# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits on what a source or a program may list. They are checked before the entries are parsed."""

from typing import Any

from .errors import DiscoveryError

MAX_NODES = 100_000
MAX_NAME_LENGTH = 255
"""The limit of an Erlang atom. A DNS name has at most 253 characters."""
MAX_FIELD_LENGTH = 1024
"""The limit on a name or an address as written, which may include a scheme and a port."""


def is_too_long(*values: Any) -> bool:
    """Return True if any value is a text that is too long to be a name or an address."""
    return any(isinstance(one, str) and len(one) > MAX_FIELD_LENGTH for one in values)


def check_node_count(count: int) -> None:
    """Raise :class:`DiscoveryError` if a source lists more nodes than any cluster has."""
    if count > MAX_NODES:
        raise DiscoveryError(f"the source lists more than {MAX_NODES:,} nodes. Make it list only this cluster")
