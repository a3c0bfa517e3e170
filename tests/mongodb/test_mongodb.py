# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``external`` with the example program, on real replica sets. Run with ``make mongodb``."""

import json
import re
import shlex
import shutil
import subprocess
import sys
from contextlib import suppress
from functools import partial

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from pymongo import WriteConcern
from pymongo.errors import AutoReconnect

from tests.harness import etcd_runs
from tests.harness.ansible.command import Ansible, result_of
from tests.harness.docs.code_blocks import files, guide
from tests.harness.etcd_runs import refusals, warnings
from tests.harness.mongodb import (
    KEY,
    PROGRAM,
    QUICK,
    driver,
    heal,
    initiate,
    majority_writes,
    may_stop,
    mongods,
    wait_until_missed,
)
from tests.harness.preloaded_programs import preloaded_programs  # noqa: F401
from tests.harness.rolling import column, maintain_once, service_hosts
from tests.harness.time_limits import longer_time_limits  # noqa: F401
from tests.harness.waiting import wait_until


def steps(result):
    return [(one["operation"], one["node"]) for one in result["steps"]]


def test_set_grows_and_replaces_a_dead_member_and_then_its_primary(tmp_path):
    with mongods(tmp_path, 4) as (a, b, c, d):
        initiate([a, b])
        with majority_writes([a, b]):
            assert heal([a, b, c], check=True)["changed"]
            assert len(a.votes()) == 2
            grown = heal([a, b, c])
            assert steps(grown) == [("add_learner", "db3"), ("promote", "db3")], warnings(grown)
            assert not grown["warnings"]
            old_ids = {one["_id"] for one in a.config()["members"]}

            c.kill()
            wait_until_missed([a, b])
            assert may_stop([a, b, c]) == ["db3"]
            replaced = heal([a, b, d])
            assert steps(replaced) == [("remove", c.host), ("add_learner", "db4"), ("promote", "db4")], warnings(
                replaced
            )
            new = a.config()["members"][-1]
            assert (new["_id"] in old_ids, new["votes"], new["priority"], new["tags"]) == (False, 1, 1, {})

            shrunk = heal([b, d])
            assert (shrunk["verdict"], b.votes()) == ("whole", {b.host: 1, d.host: 1}), warnings(shrunk)
            back = heal([a, b, d])
            assert (back["verdict"], b.votes()[a.host]) == ("whole", 1), warnings(back)
            assert not heal([a, b, d])["changed"]


@pytest.mark.runs("docs/examples/mongodb")
def test_example_is_checked_and_restarted_with_the_primary_last(tmp_path):
    ansible = Ansible(tmp_path)
    with mongods(tmp_path, 3) as servers:
        initiate(servers, settings={})
        text = PROGRAM.with_name("db.cluster.yml").read_text().replace("mongodb}", "mongodb, timeout: 30}")
        (tmp_path / "db.cluster.yml").write_text(
            re.sub(r"10\.0\.4\.(\d)", lambda n: servers[int(n[1]) - 1].address, text)
        )
        (tmp_path / "restart.yml").write_text(files(guide("rolling"))["restart.yml"])
        (check,) = (shlex.split(block.text) for block in guide("extending") if "external_check" in block.text)
        checked = result_of(ansible.run(*check).ok())
        assert (checked["problems"], checked["notes"]) == ([], [])

        def restart(server):
            assert not server.leads()
            assert sorted(server.states()) == ["PRIMARY", "SECONDARY", "SECONDARY"]
            server.kill()
            server.start()

        hosts = {f"catalog.{one.address}": partial(restart, one) for one in (*servers[1:], servers[0])}
        with service_hosts(tmp_path, hosts) as restarted, majority_writes(servers):
            arguments = "-i", "db.cluster.yml", "--limit", "catalog", "-e", "rolling_tasks=restart.yml"
            run = ansible.playbook("selfheal.cluster.rolling", *arguments).ok()
        assert restarted == list(hosts)
        assert list(column(run.output, "RESTARTED").values()) == ["yes"] * 3


def check_that_a_delayed_removal_has_no_effect_once_it_is_settled(held, a, b, c):
    swallow = 'r=$(cat); case $r in *\\"remove\\"*) echo "$r" >"$0"; exit 1;; esac; echo "$r" | "$@"'
    with majority_writes([a, b, c]):
        for _run in range(3):  # a run refuses the removal while a member of the new set lags behind
            lost = heal([a, b], argv=["sh", "-c", swallow, str(held), sys.executable, str(PROGRAM)])
            if held.exists():
                break
        assert [one["state"] for one in lost["steps"]] == ["unknown"], warnings(lost)
        assert heal([a, b, c])["verdict"] == "whole"
        late = subprocess.run([sys.executable, PROGRAM], input=held.read_bytes(), capture_output=True, check=True)
    assert (json.loads(late.stdout)["outcome"], len(a.votes())) == ("failed", 3)


def test_nothing_changes_or_stops_unless_a_majority_can_take_writes(tmp_path):
    with mongods(tmp_path, 3) as (a, b, c):
        initiate([a, b, c], {**QUICK, "electionTimeoutMillis": 300_000})
        check_that_a_delayed_removal_has_no_effect_once_it_is_settled(tmp_path / "held.json", a, b, c)
        with majority_writes([a, b, c]):
            c.command("fsync", lock=True)
            assert refusals(heal([a, c])) == {b.host: "no_quorum"}
            assert may_stop([a, b, c]) == []  # the stop of the locked member would spoil a backup
            c.command("fsyncUnlock")
        a.command("fsync", lock=True)
        result = heal([a, b, c])
        assert (result["unreachable_nodes"], "`db.fsyncUnlock()`" in warnings(result)) == ({}, True), warnings(result)
        a.command("fsyncUnlock")
        a.command("setUserWriteBlockMode", **{"global": True})
        result = heal([a, b, c])
        assert (result["verdict"], "refuses the writes of users" in warnings(result)) == ("not_whole", True)
        a.command("setUserWriteBlockMode", **{"global": False})
        a.command("setDefaultRWConcern", defaultWriteConcern={"w": 3})
        result = heal([a, c])
        assert (refusals(result), result["table"]["tolerance"]) == ({b.host: "last_copy"}, 0)
        assert "one failure can stop writes with the default w: 3" in warnings(result)

        c.kill()
        wait_until_missed([a])
        with b.frozen():  # the primary keeps its role until the election timeout
            result = heal([a, b], timeout=10)
        assert (result["verdict"], refusals(result)) == ("no_quorum", {c.host: "no_quorum"})
        assert f'`rs.remove("{c.host}")`' in warnings(result)
        assert len(a.votes()) == 3


def test_primary_is_not_handed_to_a_member_that_stops_with_it(tmp_path):
    with mongods(tmp_path, 5) as servers:
        initiate(servers, {**QUICK, "electionTimeoutMillis": 300_000}, db4={"priority": 0})
        primary, neighbour, successor, *_others = servers
        term = primary.command("replSetGetStatus")["term"]
        machine = {"box": [primary.address, primary.name, neighbour.name]}
        request = MaintenanceRequest("box", True, 0, check_mode=True, is_machine=True, machines=machine)

        def why_box_stays(**policy):
            options = {**driver(max_lag=20, options={"write_concern": 4}), "policy": policy}
            return maintain_once(etcd_runs._topology(servers, options), tmp_path / "state", request).get("msg")

        assert "together:db1" in why_box_stays()
        assert why_box_stays(accept_loss=["together:db1", "together:db2"]) is None

        request = MaintenanceRequest("box", True, 60, is_machine=True, machines=machine)
        result = maintain_once(etcd_runs._topology(servers, driver()), tmp_path / "state", request)
        assert (result.get("msg"), successor.leads()) == (None, True)
        assert successor.command("replSetGetStatus")["term"] == term + 1


def test_no_running_member_of_a_shard_stops_until_an_option_gives_the_write_concern(tmp_path):
    with mongods(tmp_path, 3, options=["--shardsvr", "--port=27017"]) as servers:
        initiate(servers)
        result = heal(servers)
        assert (result["verdict"], "Set options.write_concern" in warnings(result)) == ("not_whole", True)
        assert may_stop(servers) == []
        assert heal(servers, accept_loss=re.findall(r"add (\S+) to policy", warnings(result)))["verdict"] == "whole"
        assert may_stop(servers, options={"write_concern": "majority"}) == ["db1", "db2", "db3"]
        assert may_stop(servers, options={"write_concern": 3}) == []
        servers[2].kill()
        wait_until_missed(servers[:2])
        assert may_stop(servers) == ["db3"]
        assert steps(heal(servers[:2])) == [("remove", servers[2].host)]


def test_nodes_with_other_data_are_refused_and_a_server_is_not_added_twice(tmp_path):
    with mongods(tmp_path, 4) as (a, b, standalone, other):
        standalone.kill()
        shutil.rmtree(standalone.directory)
        standalone.directory.mkdir()
        standalone.start(None)
        with standalone.client() as client:
            client.admin.orders.insert_one({})
        standalone.process.terminate()
        standalone.process.wait()
        standalone.start()
        initiate([a, b], db2={"priority": 0})
        initiate([other])  # a set with the same name
        standalone.command("ping")
        with majority_writes([a, b]):
            result = heal([a, b, standalone, other])
        assert (result["changed"], refusals(result)) == (False, {"db3": "other_cluster", "db4": "other_cluster"})

        other.node = {"name": "twin", "address": f"::ffff:{b.address}"}
        assert "same member id" in heal([a, b, other])["unreachable_nodes"]["twin"]
        assert len(a.votes()) == 2
        assert refusals(heal([b])) == {a.host: "last_copy"}  # b cannot be elected


def test_hidden_member_keeps_its_settings_and_an_arbiter_is_no_copy(tmp_path):
    with mongods(tmp_path, 4, with_key=True) as (a, b, arbiter, hidden):
        initiate([a, b, arbiter], db3={"arbiterOnly": True})
        a.command(
            "createUser",
            "selfheal",
            pwd="a-password",
            roles=["clusterManager", "clusterMonitor"],
            writeConcern={"w": 2},
        )
        a.command("setDefaultRWConcern", defaultWriteConcern={"w": "majority"})
        options = {"client": {"username": "selfheal"}, "members": {"backup": {"hidden": True, "votes": 0}}}
        config = {"options": options, "secrets": {"password": "a-password"}}
        blind = heal([a, b, arbiter, hidden], **config)
        assert not blind["changed"]
        assert re.search("secrets.key.* add data:db4 to", blind["unreachable_nodes"]["db4"])

        config["secrets"]["key"] = f"{KEY}\n"
        mistyped = heal([a, b, arbiter, hidden], **config)
        assert (mistyped["changed"], refusals(mistyped)) == (False, {"db4": "unsupported"})
        assert "no node matches backup in options.members. The valid keys are db1, db2, db3, db4" in warnings(mistyped)

        hidden.node = {**hidden.node, "attributes": {"inventory_hostname": "backup"}}
        with majority_writes([a, b]):
            added = heal([a, b, arbiter, hidden], **config)
        assert (steps(added), added["verdict"]) == ([("add_learner", "db4")], "not_whole"), warnings(added)
        assert "db3 votes but holds no current data" in warnings(added)
        assert may_stop([a, b, arbiter, hidden], **config) == ["db3", "db4"]

        with majority_writes([a, b]):
            result = heal([a, b, hidden], **config)
        assert result["verdict"] == "whole", warnings(result)
        assert [(one["votes"], one["hidden"]) for one in a.config()["members"]] == [(1, False), (1, False), (0, True)]

        options["members"]["kv.db2"] = {"hidden": True, "votes": 1, "host": b.address}
        result = heal([a, b, hidden], **config)
        assert (result["verdict"], result["changed"]) == ("not_whole", False)
        assert set(re.findall(r"db\d: its \w+ is \w+", warnings(result))) == {"db2: its hidden is false"}


def is_dropped(server):
    with suppress(AutoReconnect):  # the server closes its connections when it learns that
        return server.host not in server.votes()
    return False


def test_member_that_a_forced_configuration_dropped_keeps_the_writes_that_the_set_lacks(tmp_path):
    with mongods(tmp_path, 3, with_key=True) as (a, b, stale):
        initiate([a, b, stale])
        a.command(
            "createUser", "me", pwd="a-password", roles=["clusterManager", "clusterMonitor"], writeConcern={"w": 3}
        )
        a.command("appendOplogNote", data={}, writeConcern={"w": 3, "j": True})
        stale.kill()
        with a.client() as client:
            client.get_database("shop", write_concern=WriteConcern("majority")).orders.insert_one({"_id": 1})
        a.kill()
        b.kill()
        stale.start()
        config = stale.config()
        stale.command("replSetReconfig", {**config, "members": config["members"][2:]}, force=True)
        wait_until(stale.leads, 60, "the stale member to lead")
        a.start()
        wait_until(partial(is_dropped, a), 60, "the dropped member to get the configuration")
        result = heal(
            [a, stale], options={"client": {"username": "me"}}, secrets={"password": "a-password", "key": KEY}
        )
        assert list(stale.votes()) == [stale.host], warnings(result)
        assert "writes that the set lacks" in str(result["steps"])

        shutil.rmtree(b.directory)
        b.directory.mkdir()
        b.start()
        b.command("ping")
        keyless = partial(heal, [stale, b], accept_loss=["data:db2"], secrets={"password": "a-password"})
        result = keyless(options={"client": {"username": "me"}, "members": {"db2": {"host": "127.0.0.1:1"}}})
        assert ("add host:db2 to" in str(result["steps"]), list(stale.votes())) == (True, [stale.host])
        result = keyless(options={"client": {"username": "me"}})
        assert b.host in stale.votes(), warnings(result)
