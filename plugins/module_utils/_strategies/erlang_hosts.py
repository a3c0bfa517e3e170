# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``erlang_hosts``: every node that is registered with the epmd of a host in ``.hosts.erlang``."""

import asyncio
import errno
import os
import re
import shutil
import stat
from collections.abc import Iterator, Mapping
from typing import Any

from .._io.text import decode_file
from .._model.addresses import normalize_host
from .._model.errors import DiscoveryError, OptionError
from .._model.names import abbreviate_names, check_node_name
from .._model.nodes import Discovery, Node
from .common.basename_patterns import EpmdAnswer, UnresolvedHost, query_epmds
from .local_epmd import nodes_from_epmd_entries


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """Query the epmd of each host in the file.

    :raises DiscoveryError: the hosts file is missing, malformed or empty.
    """
    hosts = read_hosts_file(config["hosts_file"])
    answers = asyncio.run(query_epmds(hosts, config["epmd_port"], config["timeout"]))
    return discovery_from_epmd_answers(dict(zip(hosts, answers, strict=True))).derive(is_generated=True)


def discovery_from_epmd_answers(answers: Mapping[str, EpmdAnswer]) -> Discovery:
    """Combine the responses of each host's epmd into a discovery.

    A name that does not resolve is usually kept for a future host. It may also be a member's, so it blocks removals.
    """
    nodes: list[Node] = []
    reasons: list[str] = []
    for host, answer in answers.items():
        if not isinstance(answer, str):
            host_nodes, left_out = nodes_from_epmd_entries(host, host, answer)
            nodes += host_nodes
            reasons += [f"host {host}: {reason}" for reason in left_out]
        elif not isinstance(answer, UnresolvedHost):
            reasons.append(f"host {host}: {answer}")
    spares = [host for host, answer in answers.items() if isinstance(answer, UnresolvedHost)]
    has_only_spares = bool(spares) and not reasons
    if spares:
        names = abbreviate_names(spares)
        reasons.append(f"no member is removed while the hosts file has names that do not resolve: {names}")
    if all(isinstance(answer, str) for answer in answers.values()):
        return Discovery.failed(reasons)
    return Discovery.complete(nodes).derive(problems=reasons, has_only_spares=has_only_spares)


_MAX_BYTES = 1024 * 1024
_MAX_HOSTS = 4096
_NOT_FOUND = (errno.ENOENT, errno.ENOTDIR)


def read_hosts_file(configured_path: str | None) -> list[str]:
    """Return the distinct hosts of a hosts file, in order.

    :param configured_path: the file; None for the first ``.hosts.erlang`` in the search path of Erlang's ``net_adm``.
    :raises DiscoveryError: the file is missing, unreadable or malformed, or lists no host.
    """
    places = (
        [configured_path]
        if configured_path
        else [os.path.join(place, HOSTS_FILE_NAME) for place in _hosts_file_search_path()]
    )
    for path in places:
        content = _read_file(path)
        if content is not None:
            return _parse_file(path, content)
    raise DiscoveryError(f"hosts file not found: tried {', '.join(places)}; create it, or set config.hosts_file")


def _hosts_file_search_path() -> Iterator[str]:
    yield os.getcwd()
    home = os.path.expanduser("~")
    if os.path.isabs(home):
        yield home
    root = _erlang_root()
    if root:
        yield root


def _erlang_root() -> str | None:
    """Find Erlang's installation directory (``code:root_dir/0``), starting from the ``erl`` on PATH."""
    erl = shutil.which("erl")
    if not erl:
        return None
    directory, name = os.path.split(os.path.dirname(os.path.realpath(erl)))
    try:
        is_root = name == "bin" and any(entry.startswith("erts-") for entry in os.listdir(directory))
    except OSError:
        return None
    return directory if is_root else None


def _read_file(path: str) -> bytes | None:
    """Return the content of the file, or None if it does not exist."""
    try:
        with open(path, "rb", opener=_open_nonblocking) as file:
            if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
                raise DiscoveryError(f"{path} is not a file")
            content = file.read(_MAX_BYTES + 1)
    except OSError as error:
        if error.errno in _NOT_FOUND:
            return None
        raise DiscoveryError(f"{path} cannot be read: {error.strerror or error}") from None
    except ValueError as error:  # a NUL character
        raise DiscoveryError(f"{path!r} is not a valid file name: {error}") from None
    if len(content) > _MAX_BYTES:
        raise DiscoveryError(f"{path} is larger than {_MAX_BYTES >> 20} MiB")
    return content


def _open_nonblocking(path: str, flags: int) -> int:
    """Open a file without blocking, in case it is a FIFO that has no writer."""
    return os.open(path, flags | os.O_NONBLOCK)


def _parse_file(path: str, content: bytes) -> list[str]:
    try:
        # Comments may be in any encoding, but host names are ASCII.
        hosts = parse_hosts_text(decode_file(content))
    except DiscoveryError as error:
        raise DiscoveryError(f"{path}, {error}") from None
    if not hosts:
        raise DiscoveryError(f"{path} lists no host")
    if len(hosts) > _MAX_HOSTS:
        raise DiscoveryError(f"{path} lists {len(hosts)} hosts; the maximum is {_MAX_HOSTS}")
    return hosts


HOSTS_FILE_NAME = ".hosts.erlang"

# As in Erlang's scanner, a dot ends a term only before whitespace, a comment or the end of the file.
_WHITESPACE_AND_COMMENTS = re.compile(r"(?:[\x00-\x20]+|%[^\n]*)*")
_HOST = re.compile(r"'(?P<atom>[^'\\\n]*)'|\"(?P<string>[^\"\\\n]*)\"|(?P<word>[a-z][A-Za-z0-9_@]*)")
_DOT = re.compile(r"\.(?=[\x00-\x20%]|\Z)")


def parse_hosts_text(text: str) -> list[str]:
    """Parse the text of ``.hosts.erlang`` into distinct host names. Each entry is an Erlang atom or string and a dot.

    :raises DiscoveryError: the text is not a list of hosts, or spells one host in two ways, which would duplicate its
        nodes. The message gives the line number but not the content, because a wrong file may contain a secret.
    """
    hosts: dict[str, str] = {}
    places: dict[str, int] = {}
    offset = _skip_whitespace(text, 0)
    while offset < len(text):
        host = _HOST.match(text, offset)
        if host is None:
            raise DiscoveryError(
                f"{_describe_line_number(text, offset)}: expected a quoted host name such as 'a.example.net'"
            )
        dot = _DOT.match(text, _skip_whitespace(text, host.end()))
        if dot is None:
            raise DiscoveryError(
                f"{_describe_line_number(text, offset)}: the name is not followed by a dot, or is not in quotes"
            )
        name = host[str(host.lastgroup)]
        try:
            check_node_name(HOSTS_FILE_NAME, f"name@{name}")
        except OptionError:
            raise DiscoveryError(f"{_describe_line_number(text, offset)}: invalid host name") from None
        key = normalize_host(name)
        places.setdefault(key, offset)
        if hosts.setdefault(key, name) != name:
            other = _describe_line_number(text, places[key])
            raise DiscoveryError(
                f"{_describe_line_number(text, offset)}: duplicates the host on {other} with a different spelling; "
                "remove one of them"
            )
        offset = _skip_whitespace(text, dot.end())
    return list(hosts.values())


def _skip_whitespace(text: str, offset: int) -> int:
    blanks = _WHITESPACE_AND_COMMENTS.match(text, offset)
    return blanks.end() if blanks else offset


def _describe_line_number(text: str, offset: int) -> str:
    return f"line {text.count(chr(10), 0, offset) + 1}"
