# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events of hooks get the address and the inventory host of their node."""

from typing import Any

import pytest
from ansible.template import Templar
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import MemberEntry, MemberTable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import machines
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events import build_event
from ansible_collections.selfheal.cluster.plugins.module_utils._results.identities import (
    identify_changed_nodes,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._hooks import located_events as hooks

OLD = {"names": ["10.0.0.3"], "hosts": ["10.0.0.3"]}
NEW = {"names": ["kv3", "10.0.0.4"], "hosts": ["10.0.0.4"]}


class HostVars(dict[str, Any]):
    raw_get = dict.get


def begin(monkeypatch: pytest.MonkeyPatch, hosts: dict[str, Any], *events: str, **variables: Any) -> tuple[Any, str]:
    """Return the address and host of each event, and the report for the case that a host is unreachable."""
    report: list[str] = []
    monkeypatch.setattr(hooks, "set_exit_report", lambda _topology, lines: report.extend(lines))
    variables |= {"inventory_hostname": "kv", "hostvars": HostVars(hosts)}
    variables["groups"] = {"all": list(hosts), "topologies": ["kv"]}
    given = [build_event(event, None if event == "verdict_changed" else "kv3", "") for event in events]
    found = hooks.begin_hooks(given, {"added": {"kv3": NEW}, "removed": {"kv3": OLD}}, variables, Templar())
    return [(event["address"], event["host"]) for event in found], " ".join(report)


def test_member_that_left_is_not_matched_to_the_host_of_its_replacement(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = {"kv3": {"ansible_host": "10.0.0.4"}, "kv.kv3": {"node_name": "kv3", "ansible_host": "10.0.0.4"}}
    found, report = begin(monkeypatch, {"kv3": hosts["kv3"]}, "joined", "left", "verdict_changed")
    assert found == [("10.0.0.4", "kv3"), ("10.0.0.3", "10.0.0.3"), (None, None)]
    assert "Add the host to your inventory" in report
    assert begin(monkeypatch, hosts, "left")[0] == [("10.0.0.3", "10.0.0.3")]


def test_removed_member_is_identified_without_its_name() -> None:
    entry = MemberEntry("kv3", "3", "dead", names=("kv3", "10.0.0.3:2379"), hosts=("10.0.0.3",))
    before = Observation({}, member_table=MemberTable("etcd", (entry,)))
    (identity,) = identify_changed_nodes([], (), Observation({}), {"kv3": before})["removed"].values()
    assert identity == {"names": ["10.0.0.3", "10.0.0.3:2379"], "hosts": ["10.0.0.3"]}


def test_rolling_hosts_must_choose_among_several_matching_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = {name: {"ansible_host": "10.0.0.4"} for name in ("one", "two")}
    found, report = begin(monkeypatch, hosts, "joined")
    assert (found, "Set rolling_hosts" in report) == ([("10.0.0.4", "10.0.0.4")], True)
    assert begin(monkeypatch, hosts, "joined", rolling_hosts="two")[0] == [("10.0.0.4", "two")]


def test_run_without_an_inventory_names_the_remedy(monkeypatch: pytest.MonkeyPatch) -> None:
    assert begin(monkeypatch, {}, "joined")[1].endswith("Add your inventory to the command: -i inventory")
    monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", "selfheal")
    assert begin(monkeypatch, {}, "joined")[1].endswith("Add your inventory to schedule_inventories")
    monkeypatch.setenv("JOB_ID", "7")
    monkeypatch.setenv("AWX_HOST", "https://awx.test")
    assert "Add your inventory to schedule_awx_inventories" in begin(monkeypatch, {}, "joined")[1]


@pytest.mark.parametrize(("address", "other"), [("kv3.east.test", "kv3"), ("kv3", "kv3.west.test")])
def test_member_that_left_is_not_matched_by_a_similar_host_name(
    monkeypatch: pytest.MonkeyPatch, address: str, other: str
) -> None:
    """Its own host has usually left the inventory too, so a similar name belongs to another machine."""

    async def resolve_nothing(*_arguments: Any) -> dict[str, set[str]]:
        return {}

    monkeypatch.setattr(machines, "resolve_hosts", resolve_nothing)
    for identity in (OLD, NEW):
        monkeypatch.setitem(identity, "names", [address])
        monkeypatch.setitem(identity, "hosts", [address])
    hosts = {other: {"ansible_host": "10.9.0.3"}}
    assert begin(monkeypatch, hosts, "left", "joined")[0] == [(address, address), (address, other)]
    assert begin(monkeypatch, {**hosts, "old": {"ansible_host": address}}, "left")[0] == [(address, "old")]
