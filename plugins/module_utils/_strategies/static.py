# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``static``: the nodes are listed in the topology's ``config.nodes``."""

from collections.abc import Mapping
from typing import Any

from .._model.errors import OptionError
from .._model.nodes import Discovery, Node
from .common.node_entries import name_comparison_key, parse_node


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Return the nodes that the option ``config.nodes`` lists.

    :raises OptionError: ``nodes`` is not a list, an entry is not a node, or two entries name the same node, even if
        they are spelt differently.
    """
    entries = config["nodes"]
    if not isinstance(entries, (list, tuple)):
        raise OptionError("config.nodes", f"{entries!r} is not a list")
    seen: dict[str, tuple[Node, str]] = {}
    for index, entry in enumerate(entries):
        option = f"config.nodes[{index}]"
        node = parse_node(option, entry, bool(config.get("verbatim")), config.get("node_basename"))
        first, place = seen.setdefault(name_comparison_key(node.name), (node, option))
        if place != option:
            first_name = first.name
            again = (
                "is already listed in"
                if first_name == node.name
                else f"is another spelling of {first_name!r}, which is already listed in"
            )
            port = "" if first.port == node.port else ", with another port: list each node once"
            raise OptionError(option, f"{node.name!r} {again} {place}{port}")
    return Discovery.complete([node for node, _place in seen.values()])
