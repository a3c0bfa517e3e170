# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd in a soak. One transaction appends an element to a list, and creates a key for it that may have a lease."""

from __future__ import annotations

import base64
import http.client
import json
import random
import re
import subprocess
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlsplit

from tests.soak.server import Server
from tests.soak.systems.base import MEMBERS, Options, Result, System, VotingGroups, messages_of

_PREFIX, _LISTS = "soak/", "lists/"
_LIST_LENGTH = 100
"""etcd keeps every revision of a list, so longer lists would fill its quota."""
_TTL = 86400
"""Seconds for which a lease lasts, longer than any soak."""
_CHOICES = {
    "quota-backend-bytes": ("", "-1", "67108864", "8589934592"),
    "strict-reconfig-check": ("", "false"),
    "election-timeout": ("", "1500", "2000"),
    "snapshot-count": ("", "20"),
    "auto-compaction-retention": ("", "10s"),
    "max-request-bytes": ("", "4194304"),
}
"""The values of each flag from which a seed chooses. An empty value leaves the default."""
_QUOTA, _QUOTA_VARIABLE = "quota-backend-bytes", "ETCD_QUOTA_BACKEND_BYTES"


class Etcd(System):
    driver = "etcd"
    most_servers = 5
    detection_time = 6.0

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._environments: dict[str, dict[str, str]] = {}
        self._ids: dict[str, str] = {}

    def choose_settings(self, rng: random.Random) -> dict[str, str]:
        chosen = {flag: rng.choice(values) for flag, values in _CHOICES.items()}
        return {flag: value for flag, value in chosen.items() if value}

    def options(self) -> Options:
        return {"driver_config": {"timeout": 2}}

    def start_first(self, servers: Sequence[Server]) -> None:
        for server in servers:
            self._environments[server.name] = {
                "ETCD_NAME": server.name,
                "ETCD_LISTEN_PEER_URLS": _peer_url(server),
                "ETCD_INITIAL_ADVERTISE_PEER_URLS": _peer_url(server),
                "ETCD_LISTEN_CLIENT_URLS": _client_url(server),
                "ETCD_ADVERTISE_CLIENT_URLS": _client_url(server),
                "ETCD_INITIAL_CLUSTER": ",".join(f"{one.name}={_peer_url(one)}" for one in servers),
                **({_QUOTA_VARIABLE: self.settings[_QUOTA]} if _QUOTA in self.settings else {}),
            }
            self._start(server)

    def boot(self, server: Server) -> None:
        """Without data, etcd can start only after it was added as a member."""
        if any(server.disk.iterdir()):
            self._start(server)

    def after_run(self, result: Result, listed: Sequence[Server]) -> None:
        members = {member["name"]: member for member in (result["table"] or {}).get("members", ())}
        for server in listed:
            member = members.get(server.address, {})
            if member.get("start") and not server.is_started:
                assert member["start"].get(_QUOTA_VARIABLE) == self.settings.get(_QUOTA), member["start"]
                self._environments[server.name] = member["start"]
                self._start(server)

    def apply_remedies(self, result: Result, servers: Sequence[Server], options: Options) -> Iterator[str]:
        for line in messages_of(result).splitlines():
            for server in servers:
                # The operator knows whose disk is gone, but takes the id from the message.
                member_id = self._ids.get(server.address, "")
                is_empty = server.lost_data and not server.is_started
                is_advised = member_id in re.findall(r"\w+", line) and "driver_config.lost" in line
                if is_empty and is_advised and member_id not in options["driver_config"].get("lost", ()):
                    options["driver_config"].setdefault("lost", []).append(member_id)
                    yield f"add {member_id} to driver_config.lost"
                elif is_empty and (printed := re.search(f"has lost its data, run: `([^`]* remove {member_id})`", line)):
                    failed = subprocess.run(["sh", "-c", printed[1]], capture_output=True, check=False).returncode
                    yield from () if failed else [printed[1]]

    def voting_groups(self, server: Server) -> VotingGroups:
        try:
            members = _call(server, "cluster/member/list")["members"]
        except (OSError, http.client.HTTPException):
            return {}  # a learner refuses the request
        return {MEMBERS: frozenset(_host_of(member) for member in members if not member.get("isLearner"))}

    def health_problem(self, listed: Sequence[Server]) -> str:
        endpoints = f"--endpoints={','.join(map(_client_url, listed))}"
        for command in (["endpoint", "health"], ["member", "list", "--write-out=json"]):
            done = subprocess.run(["etcdctl", endpoints, *command], capture_output=True, text=True, check=False)
            if done.returncode:
                return f"etcdctl {' '.join(command)}: {' '.join(done.stderr.splitlines()[-len(listed) - 1 :])}"
        members = json.loads(done.stdout)["members"]
        voters = [url for member in members if not member.get("isLearner") for url in member["peerURLs"]]
        if len(members) != len(listed) or set(voters) != set(map(_peer_url, listed)):
            return f"etcdctl member list: {members}"
        self._ids = {_host_of(member): f"{member['ID']:x}" for member in members}
        return ""

    @contextmanager
    def writer(self, server: Server) -> Iterator[Callable[[str], None]]:
        lease = _call(server, "lease/grant", TTL=_TTL)["ID"]

        def append(element: str) -> None:
            key = _encode(f"{_LISTS}{_number_of(element) // _LIST_LENGTH}")
            own_key = {"key": _encode(_PREFIX + element), "lease": lease if _has_ttl(element) else 0}
            while True:
                (old,) = _call(server, "kv/range", key=key).get("kvs", [{}])
                unchanged = {"key": key, "target": "MOD", "mod_revision": old.get("mod_revision", 0)}
                longer = {"key": key, "value": _encode(f"{_decode(old.get('value', ''))} {element}")}
                puts = [{"request_put": longer}, {"request_put": own_key}]
                if _call(server, "kv/txn", compare=[unchanged], success=puts).get("succeeded"):
                    return

        yield append

    def stored_lists(self, server: Server) -> list[list[str]]:
        found = _call(server, "kv/range", key=_encode(_LISTS), range_end=_encode(f"{_LISTS}~"))
        intact = self._intact_keys(server)
        return [[one for one in _decode(pair["value"]).split() if one in intact] for pair in found.get("kvs", ())]

    def _intact_keys(self, server: Server) -> set[str]:
        """A key that was written with a TTL counts only if it still has a lease that is running."""
        found = _call(server, "kv/range", key=_encode(_PREFIX), range_end=_encode(f"{_PREFIX}~"), keys_only=True)
        leases = {_decode(pair["key"]).removeprefix(_PREFIX): pair.get("lease") for pair in found.get("kvs", ())}
        running = {
            lease
            for lease in set(leases.values())
            if lease and int(_call(server, "lease/timetolive", ID=lease).get("TTL", 0)) > 0
        }
        return {value for value, lease in leases.items() if (lease in running) == _has_ttl(value)}

    def _start(self, server: Server) -> None:
        """Pass the settings as a shared service definition does. A new member gets its quota from the driver."""
        flags = [f"--{flag}={value}" for flag, value in self.settings.items() if flag != _QUOTA]
        server.start(["etcd", "--data-dir=data", "--pre-vote", *flags], self._environments[server.name])


def _number_of(element: str) -> int:
    return int(element.rpartition("-")[2])


def _has_ttl(element: str) -> bool:
    return _number_of(element) % 3 == 0


def _client_url(server: Server) -> str:
    return f"http://{server.address}:2379"


def _peer_url(server: Server) -> str:
    return f"http://{server.address}:2380"


def _host_of(member: dict[str, Any]) -> str:
    return str(urlsplit(member["peerURLs"][0]).hostname)


def _encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def _decode(text: str) -> str:
    return base64.b64decode(text).decode()


def _call(server: Server, path: str, **content: Any) -> Any:
    """Call the JSON gateway. A refusal raises an ``OSError``."""
    with urllib.request.urlopen(f"{_client_url(server)}/v3/{path}", json.dumps(content).encode(), 10) as response:
        return json.load(response)
