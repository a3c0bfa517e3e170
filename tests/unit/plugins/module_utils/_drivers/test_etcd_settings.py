# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How etcd's settings are parsed and inherited, and the risks that need several releases of etcd."""

import json
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.replies import MemberStatus, parse_status
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.risks import SettingsRisks
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.settings import (
    CommandLine,
    MemberSettings,
    choose_inherited_variables,
    format_start_options,
    parse_command_line,
    parse_quota,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.member_lists import (
    ClusterSnapshot,
    Member,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node


def command_line(text: str) -> CommandLine | None:
    variables = {"cmdline": ["etcd", *text.split()], "raft.status": {"id": "a1"}}
    return parse_command_line(json.dumps(variables).encode(), "a1")


@pytest.mark.parametrize(
    ("text", "flags"),
    [
        ("-force-new-cluster --max-txn-ops 5", {"force-new-cluster": "true", "max-txn-ops": "5"}),
        ("--force-new-cluster --force-new-cluster=false --unsafe-no-fsync=T", {"unsafe-no-fsync": "true"}),
        ("--quota-backend-bytes -1 --discovery-password secret", {"quota-backend-bytes": "-1"}),
        ("--force-new-cluster --config-file etcd.yml", {}),
        ("--auto-compaction-mode={{x}} --max-txn-ops", {}),
    ],
)
def test_only_the_checked_flags_with_plain_values_are_kept(text: str, flags: dict[str, str]) -> None:
    assert command_line(text) == CommandLine(flags, has_config_file="--config-file" in text)


@pytest.mark.parametrize(
    ("voters", "expected"),
    [
        ([], "--name kv4 --enable-v2=true"),
        (["--listen-peer-urls=http://kv:2380", ""], "--name kv4 --enable-v2=true"),
        (["", "--max-txn-ops 5"], "these environment variables: ETCD_NAME=kv4 ETCD_ENABLE_V2=true"),
        (["--config-file etcd.yml"], "these keys in its configuration file: name: kv4; enable-v2: true"),
    ],
)
def test_start_options_have_the_form_that_the_voters_use(voters: list[str], expected: str) -> None:
    settings = [MemberSettings(command_line=command_line(text)) for text in voters]
    assert format_start_options({"ETCD_NAME": "kv4", "ETCD_ENABLE_V2": "true"}, settings) == expected


@pytest.mark.parametrize(
    "reply",
    [
        b"Forbidden",
        b"[]",
        b'{"cmdline": [1], "raft.status": {"id": "a1"}}',
        b'{"cmdline": [], "raft.status": {"id": "b2"}}',
    ],
)
def test_command_line_that_is_malformed_or_from_another_member_is_unknown(reply: bytes) -> None:
    assert parse_command_line(reply, "a1") is None


def test_empty_command_line_has_no_flags() -> None:
    assert parse_command_line(b'{"cmdline": [], "raft.status": {"id": "a1"}}', "a1") == command_line("")


@pytest.mark.parametrize(
    ("quotas", "inherited"),
    [(["0", "1000"], None), (["8e+09", "0"], "8000000000"), (["-1", "8e+09"], "-1"), (["NaN", "+Inf"], None)],
)
def test_new_member_gets_the_largest_quota_unless_it_is_the_default(quotas: list[str], inherited: str | None) -> None:
    variables = choose_inherited_variables([MemberSettings(parse_quota(one)) for one in quotas])
    assert variables.get("ETCD_QUOTA_BACKEND_BYTES") == inherited


def risks(*statuses: dict[str, Any], flags: str | None = "--listen-peer-urls=http://kv:2380") -> SettingsRisks:
    """Return the risks of a cluster of kv1, kv2 and so on, which the node ``new`` is to join."""
    parsed = [
        parse_status({"header": {"member_id": number, "cluster_id": 1}, "dbSizeQuota": "5000", **status})
        for number, status in enumerate(statuses, 1)
    ]
    members = tuple(Member(one.member, peers=(f"http://kv{one.member}:2380",), voter=not one.learner) for one in parsed)
    reports = {
        f"kv{one.member}": MemberStatus(
            one.member,
            members,
            True,
            details=one.details,
            settings=one.settings._replace(command_line=None if flags is None else command_line(flags)),
        )
        for one in parsed
    }
    snapshot = ClusterSnapshot(reports["kv1"], reports)
    return SettingsRisks(
        snapshot.build_member_table("etcd", {*reports, "new"}), snapshot, {"tls": None, "username": None}
    )


def test_flag_of_a_shared_service_definition_is_named_in_a_warning_and_not_repeated_as_a_variable() -> None:
    flag = "--quota-backend-bytes=5000"
    assert choose_inherited_variables([MemberSettings(5000, command_line(flag))]) == {}
    service, environment = risks({}, flags=flag).warnings({})
    assert (flag in service, "from their environment" in environment) == (True, True)


@pytest.mark.parametrize(
    ("voter", "learner", "refused"),
    [("3.4.23", "3.5.30", set()), ("3.4.23", "3.6.14", {"kv2"})],
)
def test_learner_may_be_one_minor_version_ahead(voter: str, learner: str, refused: set[str]) -> None:
    found = risks({"version": voter}, {"version": learner, "isLearner": True})
    assert {name: why.code for name, why in found.refused_joins()} == dict.fromkeys(refused, "other_version")
    assert ["different etcd versions" in text for text in found.warnings({})] == [True]


def test_downgrade_in_progress_is_a_warning() -> None:
    (warning,) = risks({"downgradeInfo": {"enabled": True, "targetVersion": "3.5.0"}}).warnings({})
    assert "a downgrade to etcd 3.5.0" in warning


def test_two_of_three_voters_on_one_kubernetes_node_are_a_warning() -> None:
    nodes = {name: Node(name, attributes={"k8s_node": "worker1"}) for name in ("kv1", "kv2")}
    (warning,) = risks({}, {}, {}).warnings(nodes)
    assert "2 of 3 voters run on worker1" in warning
    assert list(risks({}, {}, {}, {}, {}).warnings(nodes)) == []


@pytest.mark.parametrize(
    ("size", "flags", "expected"),
    [
        (2, None, [(None, ("flags:kv1",)), (None, ("flags:kv2",))]),
        (2, "--force-new-cluster", [("split", ())] * 2),
        (2, "", []),
        (1, None, []),
        (1, "--force-new-cluster", []),
        (1, "--unsafe-no-fsync", [(None, ())]),
    ],
)
def test_stop_needs_proof_that_the_member_will_not_split_off(size: int, flags: str | None, expected: list[Any]) -> None:
    found = risks(*[{}] * size, flags=flags).stop_risks()
    assert [(one.refusal and one.code, one.loses) for one in found] == expected
