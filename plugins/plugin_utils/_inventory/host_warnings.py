# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warns of plays and task files that probably expect other hosts than a cluster file adds.

``playbooks.py`` stops a run if that is certain. Both read only the named files, and not their roles or included tasks.
"""

import os
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from ansible.inventory.manager import split_host_pattern

from .cluster_file import TOPOLOGIES, group_name
from .playbooks import Play, may_be_added
from .raw_text import parse_inventory_text

_ONE_VARIABLE = re.compile(r"""{{\s*(\w+)\s*(?:\|\s*d(?:efault)?\(\s*['"]([^'"]*)['"][^()]*\)\s*)?}}""")
_GROUP_IN_TEMPLATE = re.compile(r"""\bgroups(?:\.get\(|\.|\[)[\\'"]*(\w+)""")
_USE_NAME = (
    "A topology is not a host in your own plays. Run on localhost, and give each module or role the option topology, "
    "or add the line 'topology_hosts: true' to the cluster file"
)
_LIST_NAMES = "List the topologies' names yourself, or add the line 'topology_hosts: true' to the cluster file"
_DISCOVER = "To get the nodes as hosts, add the line 'discover: true' to the cluster file"


class HostWarnings(NamedTuple):
    """The checks for one cluster file.

    ``lacks_hosts``, ``lacks_nodes``: whether the file's defaults leave out the topologies' hosts, and the nodes.
    ``is_declared``: returns whether the user's own inventories have a host or a group of a name, even an empty group.
    """

    topologies: Mapping[Any, Any]
    lacks_hosts: bool
    lacks_nodes: bool
    is_declared: Callable[[str], bool]
    extra_vars: Mapping[str, Any]

    def check_plays(self, plays: Collection[Play]) -> Iterator[str]:
        """Yield a warning for each name in a play that would be a host or a group if the cluster file added it."""
        advice = self._advise_on_nodes()
        for_patterns = advice | dict.fromkeys([TOPOLOGIES, *self.topologies] if self.lacks_hosts else (), _USE_NAME)

        def is_missing(name: str) -> bool:
            return name in for_patterns and not (may_be_added(plays, name) or self.is_declared(name))

        for play in plays:
            for name in filter(is_missing, (one.lstrip("&") for one in _guess_patterns(play, self.extra_vars))):
                yield f"{play.place}: {name} matches no host. {for_patterns[name]}"
            groups = _list_groups_in_templates(play.content)
            # Beside groups.all, the group of the topologies is only subtracted.
            for_templates = advice if "all" in groups else {**advice, TOPOLOGIES: _LIST_NAMES}
            for name in filter(is_missing, filter(for_templates.__contains__, groups)):
                yield f"{play.place.removesuffix(': hosts')}: the group {name} does not exist. {for_templates[name]}"

    def check_task_files(self, directory: str) -> Iterator[str]:
        """Yield the warnings for the hooks and for ``rolling_tasks``, in a run in which the topologies are hosts."""
        advice = self._advise_on_nodes()
        for file in filter(os.path.isfile, dict.fromkeys(self._list_task_files(directory))):
            groups = []
            with suppress(OSError, ValueError):  # the run reports a file that cannot be read
                groups = _list_groups_in_templates(parse_inventory_text(Path(file).read_text("utf-8")))
            if "all" in groups and TOPOLOGIES not in groups:
                yield (
                    f"{file}: groups.all includes the topologies, whose tasks run on the controller. Use the group of "
                    "your servers, as in groups.web"
                )
            for name in (one for one in groups if one in advice and not self.is_declared(one)):
                yield f"{file}: the group {name} does not exist. {advice[name]}"

    def _advise_on_nodes(self) -> dict[str, str]:
        return {group_name(str(name)): _DISCOVER for name in self.topologies if self.lacks_nodes}

    def _list_task_files(self, directory: str) -> Iterator[str]:
        sources = [*((one, "on_") for one in self.topologies.values()), (self.extra_vars, "topology_on_")]
        for options, prefix in sources:
            for key, name in options.items() if isinstance(options, Mapping) else ():
                if str(key).startswith(prefix) and isinstance(name, str):
                    yield os.path.join(directory, os.path.expanduser(name))
        if isinstance(name := self.extra_vars.get("rolling_tasks"), str):
            yield name if os.path.isfile(name) else os.path.join(directory, os.path.expanduser(name))


def _guess_patterns(play: Play, extra_vars: Mapping[str, Any]) -> list[str]:
    """Return the patterns of a play. For a single variable, use its value in ``-e``, or else its default."""
    hosts = play.content.get("hosts") if isinstance(play.content, Mapping) else None
    if not (found := _ONE_VARIABLE.fullmatch(str(hosts))):
        return play.patterns
    is_set_in_play = re.search(rf"'({found[1]}|vars_files|vars_prompt)':", str(play.content))
    value = extra_vars.get(found[1], None if is_set_in_play else found[2])
    return list(split_host_pattern(value)) if isinstance(value, str) else []


def _list_groups_in_templates(content: object) -> list[str]:
    return _GROUP_IN_TEMPLATE.findall(str(content))
