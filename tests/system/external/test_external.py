# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``external`` with real programs. tests/mongodb has the tests of the shipped example."""

import json
import re
import sys
from pathlib import Path

import jsonschema
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.protocol import check_reply
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.ansible.command import result_of
from tests.harness.docs.code_blocks import guide
from tests.harness.etcd import etcds, hex_ids
from tests.harness.etcd_runs import heal, operations, refusals, warnings
from tests.harness.paths import ROOT
from tests.harness.rolling import column
from tests.harness.waiting import wait_until

SECRET = 'pä"ss\\word'
REPLAY = """
import json, sys
request = json.load(sys.stdin)
print(json.dumps({**request["options"], "id": request["node"]["name"]}))
"""


def topology(*argv, **config):
    source = {"strategy": "static", "config": {"nodes": ["127.0.0.1"]}}
    return {
        **source,
        "driver": "external",
        "driver_config": {"argv": list(argv), "secrets": {"a": "another", "b'}}": SECRET}, **config},
    }


def test_program_for_etcd_replaces_a_dead_member():
    argv = [sys.executable, "-S", str(Path(__file__).with_name("etcd_program.py"))]
    options = {"driver": "external", "driver_config": {"argv": argv, "timeout": 30, "max_lag": 20}}
    with etcds(3) as members:
        a, b, dead = sorted(members, key=lambda one: not one.leads())
        new, dead_id = members.newcomer(), dead.id
        dead.kill()
        wait_until(lambda: not any(one.is_connected_to(dead_id) for one in (a, b)), 30, "the connections to end")
        first = heal([a, b, new], **options)
        assert operations(first["steps"]) == ["remove", "add_learner"], warnings(first)
        assert refusals(first) == {"kv4": "awaiting_start"}
        new.start(joins=[a, b])
        new.wait_until_healthy()
        second = heal([a, b, new], **options)
        assert (operations(second["steps"]), second["verdict"]) == (["promote"], "whole"), warnings(second)
        assert set(hex_ids(a)) == {a.id, b.id, new.id}


@pytest.mark.long
def test_step_that_costs_the_quorum_fails_the_run_and_is_held(tmp_path):
    """The program adds a voter where it should add a learner."""
    program = tmp_path / "program.py"
    text = Path(__file__).with_name("etcd_program.py").read_text()
    program.write_text(text.replace('"isLearner": True', '"isLearner": False'))
    options = {"driver": "external", "driver_config": {"argv": [sys.executable, "-S", str(program)], "timeout": 30}}
    with etcds(1) as members:
        new = members.newcomer()
        with pytest.raises(RoundError, match="did harm: the quorum was lost: 1 of 2 voters run") as raised:
            heal([*members, new], **options)
    (hold,) = raised.value.result["memory"]["holds"]
    assert (hold["operation"], hold["nodes"], hold["until"]) == ("add_learner", ["kv2"], None)


@pytest.mark.parametrize(
    ("script", "fact"),
    [
        ("true", "printed nothing"),
        ("echo connecting; echo {}", "other than one JSON document"),
        (r"printf '\377\376\375'", "other than one JSON document"),
        ("yes [ | head -n 500000", "other than one JSON document"),
        ("yes", "more than 4 MB"),
        ("cat", "operation is not a field"),
        ("kill -9 $$", "killed by SIGKILL"),
        ("echo Traceback >&2; cat >&2; exit 3", 'exit code 3: {"protocol": 1'),
        ("sleep 100", "within 1 s (driver_config.timeout)"),
    ],
)
def test_broken_program_is_reported_without_its_secrets(script, fact):
    with pytest.raises(RoundError) as error:
        inspect_cluster(parse_topology(topology("sh", "-c", script, timeout=1 if "sleep" in script else 30)))
    assert fact in str(error.value)
    assert "word" not in str(error.value)


@pytest.mark.parametrize(
    ("options", "fact"),
    [
        (topology("python3 mongodb.py"), r"argv\[0\]: .* separate entry"),
        (topology("sh", directory="/nowhere"), "directory: /nowhere"),
        (topology("sh", secrets={"pin": 1234}), "secrets.pin: is not a string"),
    ],
)
def test_bad_option_is_named(options, fact):
    with pytest.raises(OptionError, match=fact):
        inspect_cluster(parse_topology(options))


def test_check_finds_the_program_beside_the_cluster_file_and_names_the_missing_field(ansible):
    member = {"id": "1", "address": "127.0.0.1", "voter": True}
    reply = {"protocol": 1, "cluster": "c", "id": "1", "confirmed": True, "leader": "1", "members": [member]}
    directory = ansible.home / "inventory"
    directory.mkdir()
    (directory / "reply.json").write_text(json.dumps({**reply, "run_id": SECRET}))
    content = {"plugin": "selfheal.cluster.nodes", "topologies": {"db": topology("cat", "reply.json")}}
    (directory / "db.cluster.yml").write_text(json.dumps(content))
    assert "word" not in ansible.run("ansible-inventory", "--list", "--export", "-i", "inventory").ok().stdout.replace(
        "password", ""
    )
    run = ansible.task("selfheal.cluster.external_check", "-v", "-i", "inventory/db.cluster.yml", topology="db")
    assert run.code
    assert "127.0.0.1: position is missing" in result_of(run)["msg"]
    assert result_of(run)["replies"]["127.0.0.1"]["run_id"] == "********"


@pytest.mark.runs("external_protocol.rst", "json")
def test_documented_messages_follow_the_protocol():
    schema = json.loads((ROOT / "docs" / "external-protocol.schema.json").read_text())
    for message in documented_messages():
        jsonschema.validate(message, schema)
        if "operation" not in message:
            assert check_reply("hand_over" if "outcome" in message else "read", message)


def documented_messages():
    return [json.loads(block.text) for block in guide("external_protocol") if block.language == "json"]


def test_documented_program_exists():
    (path,) = re.findall(r"``(plugins/\S+galera\.py)``", (ROOT / "docs/docsite/rst/extending.rst").read_text())
    assert (ROOT / path).is_file()


@pytest.mark.long
def test_playbooks_work_with_the_documented_replies(ansible):
    """Every node gives the documented reply, under its own id."""
    (ansible.home / "replay.py").write_text(REPLAY)
    (ansible.home / "nothing.yml").write_text("- ansible.builtin.debug:")
    replies, topologies = {one.get("cluster"): one for one in documented_messages() if "members" in one}, {}
    for name, cluster in (("pg", "7301"), ("db", "9f2c"), ("bus", "east")):
        reply = json.loads(json.dumps(replies[cluster]).replace("10.0.4.", "127.0.0."))
        ids = [one["id"] for one in reply["members"] if one.get("holds_data", True)]
        topologies[name] = {
            **topology(sys.executable, "-S", "replay.py", options=reply, timeout=30),
            "config": {"nodes": [{"name": one, "address": f"127.0.0.{one[-1]}"} for one in ids]},
        }
    content = {"plugin": "selfheal.cluster.nodes", "topologies": topologies}
    (ansible.home / "db.cluster.yml").write_text(json.dumps(content))
    status = ansible.playbook("selfheal.cluster.status", "-i", "db.cluster.yml", "--limit", "all").ok().stdout
    assert "leader pg1: 1 failure tolerated" in status
    assert "3 of 3 members running, quorum 2: 1 failure tolerated" in status
    assert " kept " in status
    arguments = ("-i", "db.cluster.yml", "selfheal.cluster.rolling", "-e", "rolling_tasks=nothing.yml")
    run = ansible.run("ansible-playbook", *arguments, "--limit", "db").ok()
    assert [*column(run.stdout, "OUTCOME").values()][:2] == ["done", "done"]
    run = ansible.run("ansible-playbook", *arguments, "--limit", "bus", "--check").ok()
    waits = "would wait: no_quorum"
    assert column(run.stdout, "OUTCOME").items() >= {("n1", waits), ("n2", waits)}
    assert "stream logs has one replica" in run.text
    assert "may not stop now: stopping n" in run.text
