# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks at the playbooks of a run: whose they are, and whether a play needs hosts that a cluster file does not add.

Ansible skips a play without hosts and exits with 0, so such a play would stop healing unnoticed.
"""

import os
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any, NamedTuple

from ansible import context
from ansible.inventory.manager import split_host_pattern

from ...module_utils._state.storage.jobs import SCHEDULE_VARIABLE
from .cluster_file import ADD_HOST, TOPOLOGIES, group_name
from .raw_text import parse_inventory_text

_OURS = "selfheal.cluster."
_DIRECTORY = Path(__file__).resolve().parents[3] / "playbooks"
_WITHOUT_TOPOLOGIES = ("alert", "demo", "schedule")
_IMPORT = re.compile(r"(ansible\.\w+\.)?import_playbook")
_NAMES_TOPOLOGY = re.compile(r"\b(topology|topology_name|topology_strategy|strategy\W+(?!free|linear)\w+)\b")
_ADDS_HOSTS = re.compile(r"(ansible\.\w+\.)?(add_host|group_by)\b")
_GROUP_OPTIONS = ("group", "groupname", "groups", "key", "parents")


class Play(NamedTuple):
    """A play or an ad hoc command. ``place`` names it in messages.

    ``is_for_topology``: whether a topology's name in its patterns is sure to mean the topology's host. A play that also
    names the topology in a task may be meant for servers, whose group only this inventory lacks.
    ``added``: a glob for each group that its tasks may create. ``content``: the whole play, as the file has it.
    """

    place: str
    patterns: list[str]
    is_for_topology: bool
    added: list[str]
    content: object = None

    @classmethod
    def of(cls, place: str, hosts: str | list[Any], content: object) -> Play:
        text = str(content)
        is_for_topology = _OURS in text and not _NAMES_TOPOLOGY.search(text)
        return cls(place, _split(hosts), is_for_topology, list(_list_added_groups(content)), content)


def is_own_playbook() -> bool:
    """Whether any playbook on the command line is the user's own."""
    return not all(map(_name_our_playbook, context.CLIARGS["args"] or ()))


def needs_topology_hosts() -> bool:
    """Whether the command line has only playbooks of this collection, and they work on topologies."""
    names = [_name_our_playbook(one) for one in _list_playbooks()]
    return bool(names) and all(name and name not in _WITHOUT_TOPOLOGIES for name in names)


def list_plays_of_run() -> list[Play]:
    """Return the user's plays, or the ad hoc command."""
    given = context.CLIARGS
    if "module_name" in given:
        return [Play.of("this command", given["args"], f"{given['module_name']} {given['module_args']}")]
    plays = [play for path in _list_playbooks() if not _name_our_playbook(path) for play in read_plays(path)]
    return [one._replace(is_for_topology=True) for one in plays] if os.environ.get(SCHEDULE_VARIABLE) else plays


def read_plays(path: str, parents: tuple[str, ...] = ()) -> Iterator[Play]:
    """Yield the plays of a playbook and of those that it imports. Ansible reports a file that cannot be read."""
    entries = None
    with suppress(OSError, ValueError):
        is_readable = os.path.isfile(path) and path not in parents  # a pipe can be read only once
        entries = parse_inventory_text(Path(path).read_text("utf-8")) if is_readable else None
    for entry in (one for one in entries if isinstance(one, Mapping)) if isinstance(entries, list) else ():
        imported = next((str(value) for key, value in entry.items() if _IMPORT.fullmatch(str(key))), "")
        if name := _name_our_playbook(imported):
            if name not in _WITHOUT_TOPOLOGIES:
                yield Play(f"{path}: import_playbook", [TOPOLOGIES], True, [])
        elif imported:
            yield from read_plays(os.path.normpath(Path(path).parent / imported), (*parents, path))
        elif isinstance(hosts := entry.get("hosts"), (str, list)):
            yield Play.of(f"{path}: hosts", hosts, entry)


def describe_play_without_hosts(
    plays: Collection[Play],
    topologies: Collection[str],
    is_users: Callable[[str], bool],
    lacks_hosts: bool,
    lacks_nodes: bool,
) -> str | None:
    """Return the error for the first play that asks for hosts which the cluster file does not add.

    :param lacks_hosts: whether the topologies have no hosts. ``lacks_nodes`` says the same of the nodes.
    :param is_users: returns whether a name is a host or a group with hosts in the user's own inventories.
    """
    groups = set(map(group_name, topologies))
    for play in plays:
        for name in (one for one in play.patterns if not may_be_added(plays, one.lstrip("!&"))):
            wanted = (
                [name, *topologies] if name == TOPOLOGIES else [name] * (name in topologies and play.is_for_topology)
            )
            if lacks_hosts and not all(map(is_users, wanted)):
                return f"{play.place}: the inventory has no host for {name}. {ADD_HOST}"
            if lacks_nodes and name.lstrip("!&") in groups and not is_users(name.lstrip("!&")):
                return (
                    f"{play.place}: the inventory has no group {name.lstrip('!&')}. Here the cluster "
                    "file lists its nodes only on request. Add the line 'discover: true' to it"
                )
    return None


def may_be_added(plays: Collection[Play], name: str) -> bool:
    """Whether a task may create this group, or a topology's host, while the plays run."""
    return any(fnmatchcase(name, glob) or glob == TOPOLOGIES for play in plays for glob in play.added)


def _list_added_groups(content: object) -> Iterator[str]:
    """Yield a glob for each group that ``add_host`` or ``group_by`` may create in this part of a play."""
    if isinstance(content, str) and _ADDS_HOSTS.match(content):  # the value of action or local_action
        yield "*"
    for item in content if isinstance(content, list) else ():
        yield from _list_added_groups(item)
    for key, value in content.items() if isinstance(content, Mapping) else ():
        if _ADDS_HOSTS.fullmatch(str(key)):
            text = str([value.get(one, "") for one in _GROUP_OPTIONS] if isinstance(value, Mapping) else value or "*")
            yield from re.findall(r"[\w*.-]+", re.sub(r"{%.*%}|{{.*?}}", "*", text))
        else:
            yield from _list_added_groups(value)


def _split(hosts: str | list[Any]) -> list[str]:
    """Return the patterns of a play. Of a template, only the form that the filter ``interruptible`` needs is read."""
    text = hosts if isinstance(hosts, str) else ",".join(map(str, hosts))
    text = re.sub(r"{{\s*['\"]([^'\"]*)['\"]\s*\|\s*selfheal\.cluster\.interruptible\s*}}", r"\1", text)
    return [] if "{" in text else [re.sub(r"\[.*", "", one) for one in split_host_pattern(text)]


def _list_playbooks() -> tuple[str, ...]:
    return context.CLIARGS["args"] if "start_at_task" in context.CLIARGS else ()  # only ansible-playbook has it


def _name_our_playbook(given: str) -> str:
    """Return the short name of one of this collection's playbooks, given by name or by path, or else nothing."""
    if given.startswith(_OURS):
        return given.removeprefix(_OURS).removesuffix(".yml")
    return Path(given).stem if given and Path(given).resolve().is_relative_to(_DIRECTORY) else ""
