# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd in a soak. One transaction appends an element to a list, and creates a key for it that may have a lease."""

import base64
import http.client
import json
import random
import re
import subprocess
import time
import urllib.request
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any
from urllib.parse import urlsplit

from tests.harness.etcd import encoded
from tests.harness.waiting import wait_until
from tests.soak.network import Network
from tests.soak.server import Server
from tests.soak.systems.base import MEMBERS, Job, Options, Result, System, VotingGroups, messages_of, spare_votes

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
_RETRY = 15.0
"""Seconds for which an operator repeats a command. etcd refuses changes for 5 s after a member has connected."""


class Etcd(System):
    driver = "etcd"
    most_servers = 5
    detection_time = 6.0

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._environments: dict[str, dict[str, str]] = {}
        self._ids: dict[str, str] = {}
        self._added_by_hand: dict[Server, str] = {}  # the ids that the operator has added or promoted

    def choose_settings(self, rng: random.Random) -> dict[str, str]:
        chosen = {flag: rng.choice(values) for flag, values in _CHOICES.items()}
        return {flag: value for flag, value in chosen.items() if value}

    def options(self) -> Options:
        return {"driver_config": {"timeout": 2}}

    def start_first(self, servers: Sequence[Server]) -> None:
        for server in servers:
            self._start_empty(server, {one.name: _peer_url(one) for one in servers}, "new")

    def _start_empty(self, server: Server, peers: dict[str, str], state: str) -> None:
        self._environments[server.name] = {
            "ETCD_NAME": server.name,
            "ETCD_LISTEN_PEER_URLS": _peer_url(server),
            "ETCD_INITIAL_ADVERTISE_PEER_URLS": _peer_url(server),
            "ETCD_LISTEN_CLIENT_URLS": _client_url(server),
            "ETCD_ADVERTISE_CLIENT_URLS": _client_url(server),
            "ETCD_INITIAL_CLUSTER": ",".join(f"{name}={url}" for name, url in peers.items()),
            "ETCD_INITIAL_CLUSTER_STATE": state,
            **({_QUOTA_VARIABLE: self.settings[_QUOTA]} if _QUOTA in self.settings else {}),
        }
        self._start(server)

    def boot(self, server: Server) -> None:
        """Without data, etcd can start only after it was added as a member."""
        if any(server.disk.iterdir()):
            self._start(server)
        elif self._added_by_hand.get(server) == self._ids.get(server.address):
            self._added_by_hand.pop(server, None)  # that member has lost its data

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

    def intervene(self, kind: str, job: Job) -> Iterator[str]:
        """``change`` registers a joining server under a new id, and leaves its start and promotion to the runs."""
        via = job.staying[0]
        with suppress(subprocess.CalledProcessError):  # the operator gives up
            _etcdctl(via, "endpoint", "health")
            for server in (*job.leaving, *job.joining):
                member = _members(via).get(server.address)
                if not member:
                    continue
                is_dead = not server.is_started and _id_of(member) == self._ids.get(server.address)
                if (is_dead and kind != "undo") or (member.get("isLearner") and kind != "finish"):
                    yield self._remove(via, server)
            if kind == "change":
                for server in [one for one in job.joining if one.address not in _members(via)][:1]:
                    yield _change(via, "add", server.name, f"--peer-urls={_peer_url(server)}", "--learner")
                    self._added_by_hand[server] = _id_of(_members(via)[server.address])
            if kind == "finish":
                for server in sorted(job.joining, key=lambda one: one.address not in _members(via)):
                    yield from self._finish_join(via, server)
                yield from (self._remove(via, one) for one in job.leaving if one.address in _members(via))

    def _remove(self, via: Server, server: Server) -> str:
        command = _change(via, "remove", _id_of(_members(via)[server.address]))
        server.wipe()
        self._added_by_hand.pop(server, None)
        return command

    def _finish_join(self, via: Server, server: Server) -> Iterator[str]:
        """Add a server as a voter, as etcdctl does by default, or promote the learner that it already is."""
        if server.address not in _members(via):
            yield _change(via, "add", server.name, f"--peer-urls={_peer_url(server)}")
        members = _members(via)
        own = members[server.address]
        peers = {server.name if one is own else _id_of(one): one["peerURLs"][0] for one in members.values()}

        def has_started() -> bool:
            if not server.is_started:  # it exits if it queries a member that has not applied the addition yet
                self._start_empty(server, peers, "existing")
            return bool(_members(via)[server.address].get("clientURLs"))

        wait_until(has_started, 60, f"the start of {server.name}")
        if own.get("isLearner"):
            yield _change(via, "promote", _id_of(own))
        self._added_by_hand[server] = _id_of(own)

    def watch(self, listed: Sequence[Server], servers: Sequence[Server], network: Network) -> Callable[[], str]:
        kept = {member_id for server, member_id in self._added_by_hand.items() if server in listed}

        def harm() -> str:
            current = next(filter(None, map(_committed_members, listed)), []) if kept and not network.blocked else []
            removed = kept - set(map(_id_of, current))
            return f"the run removed {sorted(removed)}, which the operator had added" if current and removed else ""

        return harm

    def tolerated_failures(self, listed: Sequence[Server]) -> dict[str, int]:
        lists = list(filter(None, map(_committed_members, listed)))
        return {MEMBERS: spare_votes(len(lists), sum(not one.get("isLearner") for one in lists[0]))} if lists else {}

    def voting_groups(self, server: Server) -> VotingGroups:
        try:
            members = _call(server, "cluster/member/list")["members"]
        except OSError, http.client.HTTPException:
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
        self._ids = {_host_of(member): _id_of(member) for member in members}
        return ""

    @contextmanager
    def writer(self, server: Server) -> Generator[Callable[[str], None]]:
        lease = _call(server, "lease/grant", TTL=_TTL)["ID"]

        def append(element: str) -> None:
            key = encoded(f"{_LISTS}{_number_of(element) // _LIST_LENGTH}")
            own_key = {"key": encoded(_PREFIX + element), "lease": lease if _has_ttl(element) else 0}
            while True:
                (old,) = _call(server, "kv/range", key=key).get("kvs", [{}])
                unchanged = {"key": key, "target": "MOD", "mod_revision": old.get("mod_revision", 0)}
                longer = {"key": key, "value": encoded(f"{_decode(old.get('value', ''))} {element}")}
                puts = [{"request_put": longer}, {"request_put": own_key}]
                if _call(server, "kv/txn", compare=[unchanged], success=puts).get("succeeded"):
                    return

        yield append

    def stored_lists(self, server: Server) -> list[list[str]]:
        found = _call(server, "kv/range", key=encoded(_LISTS), range_end=encoded(f"{_LISTS}~"))
        intact = self._intact_keys(server)
        return [[one for one in _decode(pair["value"]).split() if one in intact] for pair in found.get("kvs", ())]

    def _intact_keys(self, server: Server) -> set[str]:
        """A key that was written with a TTL counts only if it still has a lease that is running."""
        found = _call(server, "kv/range", key=encoded(_PREFIX), range_end=encoded(f"{_PREFIX}~"), keys_only=True)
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


def _id_of(member: dict[str, Any]) -> str:
    return f"{int(member['ID']):x}"


def _committed_members(server: Server) -> list[dict[str, Any]]:
    """Return the current member list if the server is a voter that reaches a quorum, and otherwise an empty list."""
    with suppress(OSError, http.client.HTTPException):
        if server.is_up:
            _call(server, "kv/range", key=encoded(_PREFIX))
            return list(_call(server, "cluster/member/list")["members"])
    return []


def _members(via: Server) -> dict[str, dict[str, Any]]:
    return {_host_of(one): one for one in json.loads(_etcdctl(via, "member", "list", "--write-out=json"))["members"]}


def _change(via: Server, *words: str) -> str:
    """Change the member list, and return the command."""
    _etcdctl(via, "member", *words)
    return f"etcdctl member {' '.join(words)}"


def _etcdctl(via: Server, *words: str) -> str:
    """Repeat a command until it succeeds, and return its output.

    :raises subprocess.CalledProcessError: it kept failing.
    """
    command, deadline = ["etcdctl", f"--endpoints={_client_url(via)}", *words], time.monotonic() + _RETRY
    while True:
        done = subprocess.run(command, capture_output=True, text=True, check=time.monotonic() > deadline)
        if not done.returncode:
            return done.stdout
        time.sleep(0.5)


def _decode(text: str) -> str:
    return base64.b64decode(text).decode()


def _call(server: Server, path: str, **content: Any) -> Any:
    """Call the JSON gateway. A refusal raises an ``OSError``."""
    with urllib.request.urlopen(f"{_client_url(server)}/v3/{path}", json.dumps(content).encode(), 10) as response:
        return json.load(response)
