# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of the program ``mongodb``. tests/mongodb runs it on real servers."""

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.programs import mongodb as program
from pymongo.errors import NetworkTimeout, OperationFailure

NEW = {"name": "db4", "host": "10.0.0.4", "port": None, "attributes": {}}
PRIMARY = {**NEW, "name": "db1", "host": "10.0.0.1"}


def server(**replies: Any) -> Any:
    """Return a client that answers each command with a value, an error or the result of a function."""

    def command(name: str, *arguments: Any, **_options: Any) -> Any:
        reply = replies[name](*arguments) if callable(replies[name]) else replies[name]
        if isinstance(reply, Exception):
            raise reply
        return reply

    return SimpleNamespace(admin=SimpleNamespace(command=command))


def failure(code: int) -> OperationFailure:
    return OperationFailure("refused", code)


def read(monkeypatch: pytest.MonkeyPatch, client: Any, hello: dict[str, Any], **request: Any) -> dict[str, Any]:
    monkeypatch.setattr(program, "connect", lambda _request: (client, {"isWritablePrimary": False, **hello}))
    return program.read({"node": NEW, "options": {}, **request})


@pytest.mark.parametrize(
    ("key", "matches"),
    [
        *((key, True) for key in ("db4", "10.0.0.4", "10.0.0.4:27017", "kv.db4", "backup", "db4.x:27017", "db4.x")),
        *((key, False) for key in ("db40", "db", "10.0.0.4:27018", "db4.x:27018", "other.db4", "None")),
    ],
)
def test_member_settings_are_found_under_each_name_of_the_node(key, matches):
    node = {"name": "db4", "host": "10.0.0.4", "port": None, "attributes": {"inventory_hostname": "backup"}}
    assert program.is_name_of({"topology": "kv"}, node, key) == matches


@pytest.mark.parametrize(
    ("key", "meant"),
    [("a", "a"), ("db1", "db1"), ("db1.dc2", "db1.dc2"), ("db1.dc2.lan:27017", "db1.dc2"), ("db1.lan", "db1")],
)
def test_key_belongs_only_to_the_node_that_it_fits_best(key, meant):
    nodes = [
        {"name": name, "host": f"10.0.0.{len(name)}", "port": None, "attributes": {}}
        for name in ("a", "db1", "db1.dc2")
    ]
    assert [one["name"] for one in nodes if program.is_name_of({"nodes": nodes}, one, key)] == [meant]


def test_settings_with_which_one_failure_stops_writes_are_reported():
    def problems(default, *priorities):
        members = [
            {"_id": number, "priority": one, "arbiterOnly": False, "tags": {"dc": str(min(number, 1))}}
            for number, one in enumerate(priorities)
        ]
        config = {"members": members, "settings": {"getLastErrorModes": {"both": {"dc": 2}}}}
        return " ".join(program.describe_single_failures(config, default))

    assert problems("majority", 2, 1, 0) == problems(2, 1, 1, 1) == problems(None, 1, 1, 1) == ""
    assert "cannot fail over" in problems("majority", 1, 0, 0)
    assert "w: both" in problems("both", 1, 1, 1)


@pytest.mark.parametrize(
    ("primary", "stored", "name", "address", "expected"),
    [
        ("db1.x", ["db1.x", "10.0.0.2"], "mongo@db4.x", "10.0.0.4", "db4.x"),
        ("db1.x", ["db1.x"], "db4.x:27017", "db4.mgmt", "db4.x"),
        ("db1.x", ["10.0.0.1", "[fd00::2]"], "db4.x", "10.0.0.4", "10.0.0.4"),
        ("db1", ["db1"], "db4", "10.0.0.4", "db4"),
        ("ant", ["ant.x", "bee.x"], "cat", "10.0.0.4", "cat.x"),
        ("db1.x:27017", ["db1.x"], "db4", "10.0.0.4", "db4.x"),
        ("10.0.0.1", ["pod-0.x"], "10.0.0.4", "10.0.0.4", "pod-3.x"),
        ("first", ["db1.x"], "fourth", "10.0.0.4", "10.0.0.4"),
        ("db1", ["db1.x", "db2.y"], "db4", "10.0.0.4", "10.0.0.4"),
        ("db1", ["db1.x"], "db4", "db4.y", "db4.y"),
        ("shop.one", ["db1.x"], "shop.four", "db4.x", "db4.x"),
        ("db1.x", ["db1.x"], "fd00::4", "fd00::4", "[fd00::4]"),
        ("shop.one", ["db1.x"], "shop.four", "10.0.0.4", "10.0.0.4"),
        ("db1.node.consul", ["db1.x"], "db4.node.consul", "10.0.0.4", "10.0.0.4"),
        ("db1.x.y", ["db1.x"], "db4.x.y", "10.0.0.4", "db4.x.y"),
        ("10.0.0.1", ["db1.x"], "db4.x", "10.0.0.4", "db4.x"),
        ("10.0.0.1", ["db1.x"], "pod-3.y", "10.0.0.4", "pod-3.y"),
        ("10.0.0.1", ["pod-0.x", "arbiter-0.y"], "10.0.0.4", "10.0.0.4", "pod-3.x"),
        ("10-0-0-1.prod.pod", ["pod-0.x"], "10-0-0-4.prod.pod", "10.0.0.4", "pod-3.x"),
        ("localhost", ["localhost"], "db4", "127.0.0.1", "127.0.0.1"),
    ],
)
def test_host_follows_the_members(primary: str, stored: list[str], name: str, address: str, expected: str) -> None:
    request = {"options": {}, "node": {"name": primary, "host": "10.0.0.1", "attributes": {}}}
    attributes = {"hostname": "pod-3"} if expected.startswith("pod") else {}
    node = {"name": name, "host": address, "port": None, "attributes": attributes}
    assert program.choose_host(request, node, [{"host": f"{one}:27017"} for one in stored]) == f"{expected}:27017"


@pytest.mark.parametrize(
    ("name", "attributes", "other", "given", "advice", "is_mistake"),
    [
        ("db-1.x", {"pod_name": "db-1"}, "db-0.x", None, '.host = "db-1.x:27017"', True),
        ("db-1.x", {"pod_name": "db-1"}, "10.0.0.2", None, '.host = "db-1.x:27017"', False),
        ("10.0.0.1", {"pod_name": "db-1"}, "10.0.0.2", None, "config.mode: hostname", False),
        ("db-1.x", {"pod_name": "db-1", "host_network": True}, "db-0.x", None, "", False),
        ("db-1.x", {"pod_name": "db-1"}, "db-0.x", "10.0.0.1:27017", "", False),
        ("db-1.x", {}, "db-0.x", None, "", False),
    ],
)
def test_only_an_address_that_ends_with_its_pod_forbids_a_stop(
    name: str, attributes: dict[str, Any], other: str, given: str | None, advice: str, is_mistake: bool
) -> None:
    node = {"name": name, "host": "10.0.0.1", "port": None, "attributes": attributes}
    request = {"options": {"members": {name: {"host": given}}}, "node": node}
    members = [{"host": f"{one}:27017"} for one in ("10.0.0.1", other)]
    text, flag = program.describe_pod_address(request, {"_id": 1, "name": "10.0.0.1:27017"}, members)
    assert (bool(text), advice in text, flag) == (bool(advice), True, is_mistake)


@pytest.mark.parametrize(
    ("version", "is_empty"), [(failure(258), True), (failure(13), False), (failure(259), False), ({"ok": 1}, False)]
)
def test_only_a_node_that_was_never_used_is_empty(monkeypatch, version, is_empty):
    client = server(serverStatus={}, replSetGetStatus=failure(94), getParameter=version)
    assert read(monkeypatch, client, {}) == {"cluster": None, "problems": [], "empty": is_empty}


def test_removed_member_may_join(monkeypatch):
    config = {"config": {"settings": {"replicaSetId": 7}}}
    client = server(serverStatus={}, replSetGetStatus=failure(93), replSetGetConfig=config)
    assert read(monkeypatch, client, {}) == {"cluster": "7", "id": None, "may_join": True, "problems": []}


@pytest.mark.parametrize(
    ("hello", "accepted", "is_empty", "is_advised"),
    [
        ({"isreplicaset": True}, [], None, True),
        ({"isreplicaset": True}, ["data:db5", "host:db4"], None, True),
        ({"isreplicaset": True}, ["host:db4", "data:db4"], True, False),
        ({"isreplicaset": True}, ["data:*"], True, False),
        ({}, ["data:db4"], None, False),  # an arbiter
    ],
)
def test_node_without_a_login_is_empty_only_by_its_own_entry(monkeypatch, hello, accepted, is_empty, is_advised):
    reply = read(monkeypatch, server(serverStatus=failure(13)), hello, accept_loss=accepted)
    assert (reply.get("empty"), "add data:db4 to" in reply.get("error", "")) == (is_empty, is_advised)
    assert "None" not in reply.get("error", "")


@pytest.mark.parametrize(
    ("code", "hello"), [(13, {"secondary": True}), (13, {"isWritablePrimary": True}), (2, {}), (95, {})]
)
def test_other_errors_do_not_make_a_node_empty(monkeypatch, code, hello):
    with pytest.raises(OperationFailure):
        read(monkeypatch, server(serverStatus=failure(code)), {"isreplicaset": True, **hello}, accept_loss=["*"])


def test_entry_with_an_ipv6_address_is_no_pattern():
    assert program.ask_to_accept({"accept_loss": ["host:[fd00::4]:1"]}, "host:[fd00::4]:1") == ""


@pytest.mark.parametrize(
    ("host", "listed", "probes", "answer", "accepted", "refusal"),
    [
        ("10.0.0.4", "10.0.0.4", [], None, [], ""),
        ("db4.x", "db4.x", [None, 1], failure(74), [], ""),
        ("db4.x", "10.0.0.4", [3, 4], failure(104), [], ""),
        ("127.0.0.4", "10.0.0.4", [None, None], failure(74), [], "does not reach"),
        ("10.0.0.3", "10.0.0.4", [None, 0], failure(74), [], "does not reach"),
        ("db4.x", "db4.x", [3, 3], NetworkTimeout(), ["*"], "does not reach"),
        ("db4.x", "db4.x", [3, 1], failure(74), [], "does not reach"),  # it has restarted
        ("db4.x", "db4.x", [3], failure(109), [], "refused"),
        ("db4.x", "db4.x", [failure(13)], None, ["data:db4"], "add host:db4 to"),
        ("db4.x", "db4.x", [failure(13)], None, ["host:db4"], ""),
    ],
)
def test_host_must_lead_the_primary_to_the_node(monkeypatch, host, listed, probes, answer, accepted, refusal):
    left = list(probes)

    def status():
        one = left.pop(0)
        commands = {} if one is None else {"_isSelf": {"total": one}}
        return one if isinstance(one, Exception) else {"metrics": {"commands": commands}}

    def reconfigure(config):
        nowhere = "127.255.255.255" if host.startswith("127.") else "255.255.255.255"
        assert [one["host"] for one in config["members"]] == [f"{host}:27017", f"{nowhere}:1"]
        return answer

    clients = {"db4": server(serverStatus=status), "db1": server(replSetReconfig=reconfigure)}
    monkeypatch.setattr(program, "connect", lambda request, **_settings: (clients[request["node"]["name"]], {}))
    request = {"node": PRIMARY, "member": {**NEW, "host": listed}, "timeout": 1, "accept_loss": accepted}
    with pytest.raises((program.Refusal, OperationFailure), match=refusal) if refusal else nullcontext():
        program.check_host(request, {"members": [{"host": "db1.x:27017"}, {"host": f"{host}:27017"}]})
    assert not left


@pytest.mark.parametrize(("nodes", "unknown"), [([PRIMARY, NEW], "backup"), (None, "db1, backup")])
def test_keys_that_match_no_node_are_named(nodes, unknown):
    members = {"db1": {"priority": 2}, "backup": {"votes": 0}, "db4": {"hidden": True}}
    request = {"node": NEW, "nodes": nodes, "options": {"members": members}}
    (problem,) = program.describe_unknown_keys(request)
    assert problem.startswith(f"no node matches {unknown} in")
    assert program.settings_for(request, NEW) == {"hidden": True}


@pytest.mark.parametrize(
    ("given", "tags", "differing"),
    [
        ({"votes": 1, "host": "DB4.x"}, {}, []),
        ({"host": "db4.x:27017"}, {}, []),
        ({"votes": 0, "host": "db5.x", "_id": 4}, {}, ["votes", "host"]),
        ({"votes": 0}, {program.LEARNER_TAG: "true"}, []),
    ],
)
def test_settings_of_a_member_that_differ_from_the_option_are_named(given, tags, differing):
    stored = {"_id": 4, "host": "db4.x:27017", "votes": 1, "tags": tags}
    problems = program.describe_changed_settings({"node": NEW, "options": {"members": {"db4": given}}}, stored)
    assert [one.split()[1] for one in problems] == differing


@pytest.mark.parametrize(
    ("default", "priorities", "tolerated"),
    [("majority", "11000", 1), ("majority", "11100", 2), (4, "11111", 1), (3, "111", 0), (1, "11111", 3)],
)
def test_failures_must_leave_an_electable_member_and_the_write_concern(default, priorities, tolerated):
    members = [{"_id": n, "priority": int(one), "arbiterOnly": False, "tags": {}} for n, one in enumerate(priorities)]
    config = {"members": members, "settings": {"getLastErrorModes": {}}}
    assert program.count_tolerated_failures(config, default, set(range(len(members)))) == tolerated
