# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that runs share, on real nodes: the prune limit and the pause playbook."""

from pathlib import Path

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import beams, join, static_mesh


def test_max_prune_and_pause_apply_across_playbook_runs(ansible: Ansible, tmp_path: Path) -> None:
    file = tmp_path / "app.cluster.yml"

    def write_inventory(count: int) -> None:
        policy = {"scope": ["app@*"], "max_prune": "1", "prune_live": True, "confirmation_interval": 0}
        write(tmp_path, {"chat": static_mesh(nodes[:count], policy=policy)}, file.name)

    def run(playbook: str, *arguments: str) -> str:
        return ansible.playbook(f"selfheal.cluster.{playbook}", "-i", str(file), *arguments).ok().text

    with beams(4) as nodes:
        join(nodes)
        write_inventory(4)
        run("status")
        write_inventory(3)
        paused = run("pause", "-e", "for=2h", "-e", "why=upgrade")
        assert "(upgrade, " in paused
        assert "paused_until" in paused
        assert "no changes are made until" in run("converge")
        assert len(nodes[0].peers()) == 3

        assert "is resumed" in run("pause", "-e", "for=0")
        assert f"pruned {nodes[3].name}" in run("converge")
        write_inventory(2)
        assert "max_prune" in run("converge")
        assert len(nodes[0].peers()) == 2
