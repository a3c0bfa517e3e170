# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the slips in a cluster file that take an option away from a topology and leave that topology valid.

A key at the wrong level is usually an unknown option there, which ``cluster_file.py`` rejects. The slips here need the
YAML nodes: the key lands outside its topology, in a text or in a free-form dictionary, or it replaces an earlier key.
"""

import re
from collections import deque
from collections.abc import Collection, Iterator, Mapping
from itertools import chain
from typing import Any, NamedTuple

from yaml import MappingNode, Node, ScalarNode, SequenceNode

from ...module_utils._drivers import registry as drivers
from ...module_utils._io.yaml_text import list_children
from ...module_utils._model.suggestions import correct_typo
from .cluster_file import TOPOLOGY_KEYS
from .source_options import LocatedError

_MERGE = "<<"
_NESTED_KEYS = frozenset(
    key for option in TOPOLOGY_KEYS.values() if option["type"] == "dict" for key in option.get("options", ())
)
_ALL_KEYS = _NESTED_KEYS.union(TOPOLOGY_KEYS)
_PROTECTIONS = frozenset({"change_timeout", "max_lag", "paused_until"})
_FREE_FORM: Mapping[str, Collection[str]] = {
    "options": _PROTECTIONS,
    "secrets": _PROTECTIONS,
    "peer_addresses": _PROTECTIONS | drivers.get_declared_options("etcd").names,
}
"""The dictionaries whose keys the user chooses, and the options that must not get lost in each."""
_KEY_AT_START = re.compile(r"\s*(\w+):(\s|$)")
_LINE_BREAK = re.compile("\r\n|[\r\n\x85\u2028\u2029]")

type Entry = tuple[Node, Node]


class _Slip(NamedTuple):
    """A mistake, and its line counted from 0."""

    line: int
    text: str


def find_slips(path: str, text: str, root: Node | None, top_level_keys: Collection[str] = ()) -> dict[str, str]:
    """Return an error message for each topology that may have lost an option, by the topology's name.

    :raises PluginError: a slip affects the whole file.
    """
    topologies = next((value for key, value in _entries(root) if key.value == "topologies"), None)
    merges = (slip for slip in _find_duplicates(topologies) if slip.text.startswith(_MERGE))
    for slip in chain(_find_duplicates(root, ignored="x-"), merges, _find_top_level_keys(topologies, top_level_keys)):
        raise LocatedError(f"{slip.text} ({path}:{slip.line + 1})")
    layout = _Layout(_LINE_BREAK.split(text.removeprefix("\ufeff")))
    for key, value in _entries(root):
        if _name(key).startswith("x-"):
            layout.check_shared_block(value)
    slips = layout.check_topologies(topologies)
    return {name: f"topology {name!r}: {slip.text} ({path}:{slip.line + 1})" for name, slip in slips.items()}


class _Layout:
    def __init__(self, lines: list[str]) -> None:
        self._lines = lines
        self._cut_short: dict[Node, _Slip] = {}  # values that may have lost a key. Any topology may have an alias

    def check_shared_block(self, node: Node) -> None:
        """Look for an option that follows an anchored value in an ``x-`` block, where no alias can reach it."""
        if self._has_anchor(node):
            return
        for previous, (key, value) in _with_previous(node):
            if previous and _name(key) in _ALL_KEYS and not any(map(self._has_anchor, _descendants(value))):
                self._mark_as_cut_short(previous, _too_little(key))
            self.check_shared_block(value)

    def check_topologies(self, topologies: Node | None) -> dict[str, _Slip]:
        slips = {
            _name(key): _Slip(key.start_mark.line, f"is also defined on line {first + 1}. Rename or remove one of them")
            for key, first in _repeated_keys(topologies)
        }
        owner = None
        real = {_name(key): value for key, value in _merged_entries(topologies) if not _is_stray(key, value)}
        for key, value in _entries(topologies):
            if not _is_stray(key, value):
                owner = key, value
            elif owner and _name(key) != "defaults":
                slips.setdefault(_name(owner[0]), _too_little(key))
                self._mark_as_cut_short(owner, _too_little(key))
            else:
                text = f"{_name(key)}: is not a topology, and applies to none. Move its options into each topology"
                slips = {**dict.fromkeys(real, _Slip(key.start_mark.line, text)), **slips}
        for name, value in real.items():
            for slip in self._check_options(value, TOPOLOGY_KEYS):
                slips.setdefault(name, slip)
        for name, value in real.items():
            for node in _descendants(value):
                for slip in filter(None, (self._cut_short.get(node), *_find_duplicates(node))):
                    slips.setdefault(name, slip)
        return slips

    def _check_options(self, section: Node, spec: Mapping[str, Any]) -> Iterator[_Slip]:
        for previous, (key, value) in _with_previous(section):
            added = _keys(value) if _name(key) == _MERGE else {_name(key)}
            if previous and (added & _NESTED_KEYS) - spec.keys():
                self._mark_as_cut_short(previous, _too_little(key))
        for key, value in _merged_entries(section):
            name = _name(key)
            option = spec.get(name, {})
            if "options" in option and isinstance(value, MappingNode):
                yield from self._check_options(value, option["options"])
            elif "options" in option and isinstance(value, SequenceNode):
                for entry in value.value:
                    yield from self._check_options(entry, option["options"])
            elif name in _FREE_FORM and option:
                yield from _find_in_free_form(name, value)
            elif option:
                yield from (_too_much(inner, name) for inner, _unused in _entries(value) if _name(inner) in _ALL_KEYS)
                for node in _descendants(value):
                    yield from self._check_text(name, node, spec)

    def _check_text(self, option: str, node: Node, siblings: Collection[str]) -> Iterator[_Slip]:
        """Look for a list entry or an option that has become part of a text, and for a number in base 60."""
        start, end = node.start_mark, node.end_mark
        if node.tag.endswith(":int") and node.value.count(":") == 1:
            yield _Slip(start.line, f"{option}: YAML reads a value such as 1:30 as 90. Write 1h30m or 90s, or quote it")
        if not isinstance(node, ScalarNode) or start.line == end.line or node.style in ("'", '"'):
            return
        is_block = node.style in ("|", ">")
        numbers = range(start.line + 1, end.line + bool(self._line(end)[: end.column].strip()))
        lines = {number: self._lines[number] for number in numbers if self._lines[number].strip()}
        if not is_block:
            for number in (number for number, line in lines.items() if line.lstrip().startswith("- ")):
                yield _Slip(number, f"{option}: a list entry is read as part of the line before it. Indent it less")
            return
        outermost = min(map(_indentation, lines.values()), default=0)
        # Only the end of the text can be a lost option. A script may have similar lines, but then continues.
        for number, line in reversed([*lines.items()][1:]):
            found = _KEY_AT_START.match(line)
            if found and found[1] in siblings:
                yield _Slip(number, f"{found[1]}: is read as part of the text of {option}. Indent it less")
            elif not found and _indentation(line) == outermost and not line.lstrip().startswith(("- ", "#")):
                return

    def _line(self, mark: Any) -> str:
        return self._lines[mark.line] if mark.line < len(self._lines) else ""

    def _has_anchor(self, node: Node) -> bool:
        return self._line(node.start_mark)[node.start_mark.column :].startswith("&")

    def _mark_as_cut_short(self, entry: Entry, slip: _Slip) -> None:
        """Mark the values that end right before a misplaced key. The target of an alias ends earlier."""
        key, value = entry
        while value.start_mark.line >= key.start_mark.line and value not in self._cut_short:
            self._cut_short[value] = slip
            key, value = (_entries(value) or [(key, value)])[-1]


def _is_stray(key: Node, value: Node) -> bool:
    """Whether an entry of ``topologies`` looks like a topology's option, and not like a topology."""
    name, keys = _name(key), _keys(value)
    if name == _MERGE:
        return any(_is_stray(*entry) for source in _merge_sources(value) for entry in _entries(source))
    if "strategy" in keys and keys <= TOPOLOGY_KEYS.keys():
        return False
    is_named_like_an_option = name == "defaults" or bool(correct_typo(name.lower(), TOPOLOGY_KEYS))
    if "strategy" in keys:  # the option has taken the rest of its topology with it
        return is_named_like_an_option and _name(_merged_entries(value)[0][0]) in _NESTED_KEYS
    if not keys.isdisjoint(TOPOLOGY_KEYS):
        return is_named_like_an_option or _name(_merged_entries(value)[0][0]) in TOPOLOGY_KEYS["policy"]["options"]
    return is_named_like_an_option or bool(correct_typo(name.lower(), _NESTED_KEYS) or keys & _NESTED_KEYS)


def _find_top_level_keys(topologies: Node | None, known: Collection[str]) -> Iterator[_Slip]:
    for key, value in _entries(topologies):
        if _name(key) in known and value.value and _keys(value).isdisjoint(TOPOLOGY_KEYS):
            yield _too_much(key, "topologies")
        yield from (_too_much(inner, _name(key)) for inner, _unused in _entries(value) if _name(inner) == "filters")


def _find_in_free_form(option: str, node: Node) -> Iterator[_Slip]:
    for mapping in _descendants(node):
        for key, value in _entries(mapping):
            is_policy = _name(key) == "policy" and not _keys(value).isdisjoint(TOPOLOGY_KEYS["policy"]["options"])
            is_deliberate = getattr(mapping, "flow_style", False) or getattr(key, "style", None)
            if (is_policy or _name(key) in _FREE_FORM[option]) and not is_deliberate:
                slip = _too_much(key, option)
                yield slip._replace(text=f"{slip.text}. If it belongs there, put the key in quotes")


def _find_duplicates(node: Node | None, ignored: str | tuple[()] = ()) -> Iterator[_Slip]:
    for key, first in _repeated_keys(node):
        if not _name(key).startswith(ignored):
            text = f"{_name(key)}: is also set on line {first + 1}, and YAML keeps only the last value. Set it once"
            yield _Slip(key.start_mark.line, f"{text}, as in <<: [*first, *second]" if _name(key) == _MERGE else text)


def _repeated_keys(node: Node | None) -> Iterator[tuple[Node, int]]:
    """Yield each key that replaces a different value, and the line of that value's key."""
    seen: dict[str, Entry] = {}
    for key, value in _entries(node):
        first_key, first = seen.setdefault(_name(key), (key, value))
        is_same = first is value or (isinstance(first, ScalarNode) and first.value == value.value)
        if not is_same:
            yield key, first_key.start_mark.line


def _too_little(key: Node) -> _Slip:
    return _Slip(
        key.start_mark.line, f"{_name(key)}: is outside the block above it, so it has no effect. Indent it more"
    )


def _too_much(key: Node, parent: str) -> _Slip:
    return _Slip(key.start_mark.line, f"{_name(key)}: is inside {parent}, so it has no effect. Indent it less")


def _name(key: Node) -> str:
    """Return a key without the no-break spaces that a copy from a web page may have as indentation."""
    return key.value.strip() if isinstance(key, ScalarNode) else ""


def _entries(node: Node | None) -> list[Entry]:
    return node.value if isinstance(node, MappingNode) else []


def _with_previous(node: Node) -> Iterator[tuple[Entry | None, Entry]]:
    return zip([None, *_entries(node)], _entries(node), strict=False)


def _merge_sources(value: Node) -> list[Node]:
    return value.value if isinstance(value, SequenceNode) else [value]


def _merged_entries(node: Node | None) -> list[Entry]:
    """Return a mapping's entries, with those of the merged mappings in place of ``<<``."""
    entries: list[Entry] = []
    for key, value in _entries(node):
        if _name(key) == _MERGE:
            entries += [one for source in _merge_sources(value) for one in _merged_entries(source)]
        else:
            entries.append((key, value))
    return entries


def _keys(node: Node) -> set[str]:
    return {_name(key) for key, _value in _merged_entries(node)}


def _descendants(node: Node) -> list[Node]:
    """Return the node and all values below it, each once."""
    found, waiting = {node: None}, deque([node])
    while waiting:
        for child in list_children(waiting.popleft()):
            if child not in found:
                found[child] = None
                waiting.append(child)
    return list(found)


def _indentation(line: str) -> int:
    return len(line) - len(line.lstrip())
