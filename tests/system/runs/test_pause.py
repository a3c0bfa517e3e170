# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook ``pause`` in a project with staging and production, through edits and damage, on real nodes."""

import os
import re
import subprocess

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import beams, is_whole, static_mesh

pytestmark = pytest.mark.long


def test_own_playbook_is_refused_only_if_ansible_cuts_off_a_variable_of_the_collection(ansible):
    with beams(2) as nodes:
        write(ansible.home, {"chat": static_mesh(nodes)})
        role = {"role": "selfheal.cluster.converge", "topology": "chat"}
        plays = [{"hosts": "localhost", "gather_facts": False, "roles": [role]}]
        cut = ansible.playbook(plays, "-i", "app.cluster.yml", "-e", "topology_wait_timeout=2 minutes")
        assert (cut.code != 0, "topology_wait_timeout='A B'" in cut.text) == (True, True), cut.output
        assert not is_whole(nodes)
        ansible.playbook(plays, "-i", "app.cluster.yml", "-e", "topology_wait_timeout='2 minutes' note=by hand").ok()
        assert is_whole(nodes)


def test_pause_of_production_ends_only_by_its_own_file(ansible):
    def define(name, nodes, **options):
        (ansible.home / name).mkdir(exist_ok=True)
        (ansible.home / name / "nodes").write_text("\n".join(one.name for one in nodes))
        source = {"strategy": "command", "config": {"argv": ["cat", "nodes"], "format": "lines"}}
        write(ansible.home / name, {"chat": static_mesh(nodes, **source, **options)})

    def play(playbook, name, *arguments):
        return ansible.playbook(f"selfheal.cluster.{playbook}", "-i", f"{name}/app.cluster.yml", *arguments)

    with beams(2) as production, beams(2) as staging:
        define("production", production)
        define("staging", staging)
        cut = play("pause", "production", "-e", "for=2 hours")
        assert (cut.code != 0, "-e \"for='A B'\"" in cut.text) == (True, True), cut.output
        play("pause", "production", "-e", "for='2 hours'").ok()
        predicted = play("pause", "production", "-e", "for=0", "--check").ok().text
        assert "would be resumed. This ends the pause that was set until" in predicted
        assert "no changes are made" not in predicted
        assert "This replaces the pause" in play("pause", "production", "-e", "for=3h").ok().text
        (file,) = ansible.home.rglob("state.json")
        play("pause", "staging", "-e", "for=0").ok()
        play("converge", "staging").ok()
        assert is_whole(staging)

        os.truncate(file, 100)
        assert "no changes are made until" in play("converge", "production").ok().text
        for path in file.parent.glob("state*.json"):
            os.truncate(path, 100)
        define("production", production, policy={"scope": ["app@127.*"]})
        failed = play("converge", "production")
        assert (failed.code, production[0].peers()) == (2, set())

        subprocess.run(re.findall(r"run `(rm -r [^`]+)`", failed.text)[0], shell=True, check=True)
        play("pause", "production", "-e", "for=2h").ok()
        define("production", production)
        assert "no changes are made until" in play("converge", "production").ok().text
        play("pause", "production", "-e", "for=0").ok()
        play("converge", "production").ok()
        assert is_whole(production)
