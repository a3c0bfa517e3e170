# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result key ``nodes`` after a split, a retirement, a lost host and crashes of real Erlang nodes."""

from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import beams, join, static_mesh
from tests.harness.erlang.clusters import generated_list, run_once, topology
from tests.harness.waiting import wait_until


def states(result):
    return [one["state"] for one in result["nodes"]]


@pytest.mark.long
def test_each_fault_shows_in_the_nodes_and_in_the_other_keys(ansible: Ansible, tmp_path: Path) -> None:
    with beams(4) as started:
        nodes = sorted(started, key=lambda node: node.name)
        names, memory = [node.name for node in nodes], str(tmp_path / "state")
        source = generated_list(tmp_path, names)
        chat = topology([], nodes[0].port, driver_config={"timeout": 2}, **source)
        join(nodes[:2])
        join(nodes[2:])
        split = run_once(chat, inspects=True, memory=memory)
        assert (split["verdict"], states(split)) == ("split", ["member", "member", "apart", "apart"])
        assert [(one["code"], set(one["nodes"])) for one in split["findings"]] == [("apart", set(names[2:]))]
        healed = run_once(chat, memory=memory)
        assert [one["action"] for one in healed["nodes"]] == [None, None, "connect", "connect"]

        options = static_mesh(nodes, topology="chat", memory=memory) | generated_list(tmp_path, names[:3])
        options["policy"] = {"scope": list(chat.policy.scope)}
        play = {"hosts": "localhost", "gather_facts": False, "tasks": [{"selfheal.cluster.membership": options}]}
        retiring = ansible.playbook([play], "--check", "--diff").ok()
        assert f"chat: {names[3]} left the source" in retiring.stdout, retiring.output
        assert "changed=0" in retiring.stdout
        generated_list(tmp_path, names)

        nodes[3].freeze()
        lost = run_once(chat, inspects=True, memory=memory)
        assert (lost["verdict"], lost["converged"]) == ("not_whole", False)
        assert (states(lost), lost["nodes"][3]["member"]) == (["member", "member", "member", "unreachable"], True)

        for node in nodes[:0:-1]:
            node.kill()
        wait_until(lambda: not nodes[0].peers(), 10, "the links are gone")
        crashed = run_once(chat, memory=memory)
        assert (states(crashed), crashed["converged"]) == (["member", "down", "down", "down"], False)
        assert all(one["since"] and one["problem"] for one in crashed["nodes"][1:])
