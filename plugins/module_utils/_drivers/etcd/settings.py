# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the settings of etcd members, and chooses the settings that a new member inherits. No I/O.

etcd has no API for its configuration. The quota is in the metrics, and the command line is in ``/debug/vars``. Other
settings that come from the environment or from a configuration file cannot be read.
"""

import json
import re
from collections.abc import Collection, Mapping
from typing import NamedTuple

QUOTA = "quota-backend-bytes"
FORCE_NEW_CLUSTER = "force-new-cluster"
NO_FSYNC = "unsafe-no-fsync"
SHARED_FLAGS = (
    "auto-compaction-mode",
    "auto-compaction-retention",
    "election-timeout",
    "enable-v2",
    "experimental-max-learners",
    "heartbeat-interval",
    "max-learners",
    "max-request-bytes",
    "max-txn-ops",
)
"""The flags, besides the quota, that must be the same on all members for the cluster to serve its clients alike."""
_SWITCHES = (FORCE_NEW_CLUSTER, NO_FSYNC, "enable-v2")
_TRUE = ("1", "t", "true")
_DEFAULT_QUOTA = 2 << 30
UNLIMITED = (1 << 63) - 1
"""The quota of a member on which a negative value has turned the quota off."""
_VALUE = re.compile(r"-?[0-9A-Za-z.]{1,32}")
_QUOTA_METRIC = re.compile(r"^etcd_server_quota_backend_bytes (\S{1,32})$", re.MULTILINE)


class CommandLine(NamedTuple):
    """The flags of a member that the driver checks. All others are dropped, because they may hold secrets.

    ``flags``: the values by flag name. A switch is present, as ``true``, only if it is on.
    ``has_urls``: whether the member's URLs are on the command line too, and not in the environment or in a file.
    """

    flags: Mapping[str, str]
    has_urls: bool = False
    has_config_file: bool = False


class MemberSettings(NamedTuple):
    """The settings of one member. None stands for a value that was not read.

    ``quota``: in bytes.
    ``downgrade``: the target version of a downgrade in progress, which etcd reports from 3.6.
    """

    quota: int | None = None
    command_line: CommandLine | None = None
    downgrade: str = ""

    @property
    def flags(self) -> Mapping[str, str]:
        return self.command_line.flags if self.command_line else {}


def parse_command_line(variables: bytes, member_id: str) -> CommandLine | None:
    """Parse the reply to ``/debug/vars``. Return None if it is malformed, or a proxy got it from another member."""
    try:
        reply = json.loads(variables)
        arguments, is_own = reply["cmdline"], reply["raft.status"]["id"] == member_id
    except ValueError, RecursionError, KeyError, TypeError:
        return None
    if not is_own or not isinstance(arguments, list) or not all(isinstance(one, str) for one in arguments):
        return None
    given = {}
    for argument, following in zip(arguments, [*arguments[1:], ""], strict=False):
        if argument.startswith("-"):
            name, has_value, value = argument.lstrip("-").partition("=")
            given[name] = value if has_value else "true" if name in _SWITCHES else following
    if given.get("config-file"):
        return CommandLine({}, has_config_file=True)  # etcd ignores all other flags
    flags = {name: given[name] for name in (QUOTA, *SHARED_FLAGS) if name not in _SWITCHES and name in given}
    flags.update((name, "true") for name in _SWITCHES if given.get(name, "").lower() in _TRUE)
    return CommandLine({name: one for name, one in flags.items() if _VALUE.fullmatch(one)}, "listen-peer-urls" in given)


def parse_quota(value: object) -> int | None:
    """Convert a value of ``--quota-backend-bytes`` to bytes. Return None if it is not a number."""
    try:
        quota = int(float(str(value)))
    except ValueError, OverflowError:
        return None
    return UNLIMITED if quota < 0 else min(quota, UNLIMITED) or _DEFAULT_QUOTA


def parse_quota_metric(metrics: str) -> int | None:
    found = _QUOTA_METRIC.search(metrics)
    return parse_quota(found[1]) if found else None


def format_quota(quota: int) -> str:
    """Return a quota as a value for ``--quota-backend-bytes``."""
    return "-1" if quota == UNLIMITED else str(quota)


def choose_inherited_variables(voters: Collection[MemberSettings]) -> dict[str, str]:
    """Return the ``ETCD_*`` variables that give a new member the voters' largest quota and their shared flags."""
    # The flags come from one voter, because its election timeout fits only its own heartbeat interval.
    shared = ({name: one.flags[name] for name in SHARED_FLAGS if name in one.flags} for one in voters)
    flags: dict[str, str] = max(shared, key=lambda one: (len(one), sorted(one.items())), default={})
    quota = max((one.quota for one in voters if one.quota), default=_DEFAULT_QUOTA)
    if quota != _DEFAULT_QUOTA:
        flags[QUOTA] = format_quota(quota)
    service = find_service_flags(voters)
    return {f"ETCD_{name.upper().replace('-', '_')}": value for name, value in flags.items() if name not in service}


def format_start_options(options: Mapping[str, str], voters: Collection[MemberSettings]) -> str:
    """Write ``ETCD_*`` variables in the form in which the voters get their URLs, or as flags if that is unknown.

    etcd exits if a setting is both a flag and a variable, and ignores both if it has a configuration file.
    """
    lines = [one.command_line for one in voters if one.command_line]
    flags = {key.removeprefix("ETCD_").lower().replace("_", "-"): value for key, value in options.items()}
    if not lines or any(line.has_urls for line in lines):
        return " ".join(f"--{name}{'=' if value == 'true' else ' '}{value}" for name, value in flags.items())
    if all(line.has_config_file for line in lines):
        return f"these keys in its configuration file: {'; '.join(f'{name}: {one}' for name, one in flags.items())}"
    return f"these environment variables: {' '.join(f'{name}={value}' for name, value in options.items())}"


def find_service_flags(voters: Collection[MemberSettings]) -> dict[str, str]:
    """Return the flags that a new member gets from the same service definition as the voters.

    A definition is taken as shared if it leaves the URLs to the environment. The start options must not repeat its
    flags, because etcd does not start if a setting is both a flag and a variable.
    """
    lines = [one.command_line for one in voters if one.command_line]
    return {
        name: lines[0].flags[name]
        for name in (QUOTA, *SHARED_FLAGS)
        if lines and all(name in line.flags and not line.has_urls for line in lines)
    }
