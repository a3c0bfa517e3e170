# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs ``ansible-inventory --list``, and finds every sign that its list of hosts may be incomplete.

By default Ansible continues after most problems with a source, and exits with 0. The behaviour that this module relies
on was checked against ansible-core 2.19 and 2.22.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
from typing import Any, Iterator, Mapping, NamedTuple

from ..._model.errors import DiscoveryError
from ..common.programs import NESTED_PROBLEM, resolve_config_path, run_program, sanitize_program_message

_PROGRAM = "ansible-inventory"
_MAX_OUTPUT_BYTES = 256 << 20
"""The limit on the output, which has all variables of the selected hosts."""
_MAX_SCANNED_BYTES = 1 << 20
_SETTINGS = {
    "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true",
    "ANSIBLE_HOST_PATTERN_MISMATCH": "error",
    "ANSIBLE_INVENTORY_PLUGIN_SCRIPT_STDERR": "true",
    # An export omits the variables that hosts inherit from groups.
    "ANSIBLE_INVENTORY_EXPORT": "false",
    # --flush-cache also deletes the cached facts of every host, so the user's fact cache must be out of its reach.
    "ANSIBLE_CACHE_PLUGIN": "memory",
    # Ansible would add the verbose log of every poll to its log file.
    "ANSIBLE_LOG_PATH": os.devnull,
    "ANSIBLE_ASK_VAULT_PASS": "false",
    "ANSIBLE_DEBUG": "false",
    "ANSIBLE_DEPRECATION_WARNINGS": "false",
    "ANSIBLE_DEVEL_WARNING": "false",
    "ANSIBLE_DISPLAY_TRACEBACK": "never",
    "ANSIBLE_FORCE_COLOR": "false",
    "ANSIBLE_NOCOLOR": "true",
    "ANSIBLE_VERBOSE_TO_STDERR": "false",
    "ANSIBLE_VERBOSITY": "0",
    # Keeps the verbose log ahead of the JSON document.
    "PYTHONUNBUFFERED": "1",
}
_PARSED = re.compile(r"^Parsed (.+) inventory source with (\S+) plugin$", re.MULTILINE)
"""The line that ``-vvv`` prints for each source file."""
_HARMLESS = re.compile(
    r"^(?:\[WARNING\]: Invalid characters were found in group names.*"
    r"|\[WARNING\]: Collection \S+ does not support Ansible version.*"
    r"|\[WARNING\]: Found variable using reserved name '(\w+)'\.(?:\nOrigin: .*\n(?:\n(?:\1|[ \d].*|))*)?"
    r"|\S.*:\d+: \w*DeprecationWarning: .*(?:\n  .*)?)$",
    re.MULTILINE,
)
"""The warnings that say nothing about missing hosts, with the lines of source text that follow them."""
_MESSAGE = re.compile(r"^(?:\[(?:WARNING|ERROR)\]:|ERROR:|Standard error from inventory script:\n) ?(.*)", re.MULTILINE)
_UNMATCHED = re.compile(r"Could not match supplied host pattern, ignoring: (.*)")
_LENIENT_PERMISSIONS = re.compile(
    rb"^[^#\n]*\bstrict_permissions['\"]?\s*:\s*(?!\s|['\"]?(?:true|yes|on)\b)", re.IGNORECASE | re.MULTILINE
)


class HostListing(NamedTuple):
    """The variables of each selected host, and the reasons why hosts may be missing."""

    hosts: Mapping[str, Mapping[str, Any]]
    doubts: list[str]


def list_hosts(config: Mapping[str, Any]) -> HostListing:
    """List the hosts of the inventory sources, bypassing the inventory cache.

    :raises DiscoveryError: a source is missing or cannot be parsed, the pattern matches nothing, or the time ran out.
    """
    # Without --output, ansible-core 2.22 masks every value from an encrypted file, including addresses.
    argv = [
        _find_ansible_inventory(),
        "--list",
        "--output=/dev/stdout",
        "--flush-cache",
        "-vvv",
        f"--limit={config['hosts']}",
    ]
    argv += [f"--inventory={path}" for path in _source_paths(config)]
    argv += [f"--vault-id={vault_id}" for vault_id in config["vault_ids"] or ()]
    done = run_program(_PROGRAM, argv, config["timeout"], config["ansible_directory"], _MAX_OUTPUT_BYTES, _SETTINGS)
    messages = _HARMLESS.sub("", done.stderr.decode(errors="replace")).strip()
    if done.failure:
        raise DiscoveryError(_failure_reason(done.failure, messages))
    # The verbose log precedes the JSON document, in which only the outer braces are not indented.
    log, brace, document = done.stdout.decode(errors="replace").rpartition("\n{\n")
    hosts = _parse_hosts(brace + document)
    doubts = list(_problems_from_ansible_warnings(messages))
    if done.is_stderr_cut:
        doubts.append(f"{_PROGRAM} printed too many warnings to check. Run it by hand, and fix them")
    parsed = _PARSED.findall(log)
    if not parsed:
        doubts.append(f"{_PROGRAM} did not report which sources it parsed. Use a supported version of ansible-core")
    for path, plugin in parsed:
        doubts += _source_file_problems(path, plugin.rpartition(".")[2])
    return HostListing(hosts, doubts)


def _find_ansible_inventory() -> str:
    """Return the ``ansible-inventory`` of the running Ansible if there is one, or else the one on PATH."""
    own = [os.path.dirname(path) for path in (*sys.argv[:1], sys.executable) if path and os.path.isabs(path)]
    found = shutil.which(_PROGRAM, path=os.pathsep.join([*own, *os.get_exec_path()]))
    if not found:
        raise DiscoveryError(f"{_PROGRAM} is not on PATH. Install ansible-core on the host where the module runs")
    return os.path.abspath(found)


def _source_paths(config: Mapping[str, Any]) -> Iterator[str]:
    for source in config["sources"]:
        path = resolve_config_path(config, source)
        # Ansible would read a missing path that contains a comma as a list of hosts.
        if not os.path.exists(path):
            raise DiscoveryError(f"config.sources: {path} does not exist")
        yield path


def _failure_reason(failure: str, messages: str) -> str:
    if NESTED_PROBLEM in messages:
        return NESTED_PROBLEM
    if unmatched := _UNMATCHED.search(messages):
        return (
            f"config.hosts: {sanitize_program_message(unmatched[1])!r} matches no group or host in the sources. To "
            f"list the groups, run {_PROGRAM} --graph"
        )
    # Ansible reports the error of each plugin that tried the file. The later plugins are for other formats, and their
    # errors quote the file, which may hold secrets.
    lines = [line for line in _MESSAGE.findall(messages) if "no root 'plugin' key" not in line]
    later_plugins = [line for line in lines if line.startswith("Failed to parse inventory with")][1:]
    *causes, conclusion = [line for line in lines if line not in later_plugins] or messages.splitlines()[-1:] or [""]
    reason = ": ".join(sanitize_program_message(line).rstrip(".") for line in (conclusion, *causes[-2:]))
    return f"{_PROGRAM} {failure}" + (f": {reason}" if reason else "")


def _parse_hosts(document: str) -> dict[str, Mapping[str, Any]]:
    try:
        groups = json.loads(document)
        variables = groups.pop("_meta")["hostvars"]
        # A host without variables appears only in its groups.
        names = {*variables, *(name for group in groups.values() for name in group.get("hosts", ()))}
        return {name: dict(variables.get(name, {})) for name in sorted(names)}
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        raise DiscoveryError(f"{_PROGRAM} printed invalid or incomplete JSON. Run it by hand to see why") from None


def _problems_from_ansible_warnings(messages: str) -> Iterator[str]:
    """Yield a message for each Ansible warning. Only a warning's first line is quoted, as the rest may hold secrets."""
    for line in dict.fromkeys(_MESSAGE.findall(messages) or messages.splitlines()[:1]):
        yield f"{_PROGRAM} printed a warning, so hosts may be missing: {sanitize_program_message(line)}"


def _source_file_problems(path: str, plugin: str) -> Iterator[str]:
    """Check an inventory file for problems that can hide hosts without an Ansible warning, and yield each problem.

    :raises DiscoveryError: the file is a failed script or invalid YAML, and Ansible silently parsed it as another
        format, such as INI.
    """
    try:
        with open(path, "rb", opener=lambda name, flags: os.open(name, flags | os.O_NONBLOCK)) as file:
            content = file.read(_MAX_SCANNED_BYTES) or b""
    except OSError as error:
        if plugin != "script":  # a script needs only to be executable
            yield f"the inventory source {path} cannot be read to check it for problems: {error.strerror}"
        return
    if plugin in ("ini", "yaml") and content.startswith(b"#!"):
        advice = "Run the script with --list to see why" if os.access(path, os.X_OK) else f"Run: chmod +x {path}"
        raise DiscoveryError(
            f"the inventory script {path} failed, so Ansible parsed the script's source code as a list of hosts. "
            f"{advice}"
        )
    if plugin == "ini" and path.endswith((".yml", ".yaml", ".json")):
        raise DiscoveryError(f"{path} is not a valid YAML inventory, and Ansible read it as INI. Correct or rename it")
    if not content.strip():
        yield f"the source {path} is empty, perhaps because it is being written. Remove the file if it is not needed"
    # amazon.aws 10.3 skips a region that denies access without any message.
    if plugin != "script" and _LENIENT_PERMISSIONS.search(content):
        yield (
            f"{path} turns strict_permissions off, so the hosts of an AWS region that denies access are skipped "
            "silently. Set strict_permissions: true"
        )
