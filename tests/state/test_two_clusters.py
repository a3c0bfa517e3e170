# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Staging and production, both named chat, with their state in one namespace."""

import os
import re
import shlex
import subprocess

import pytest

from tests.harness.ansible import inventories
from tests.harness.erlang.beam import beams, is_whole, static_mesh, wait_whole

pytestmark = pytest.mark.long
REFUSAL = "belongs to another cluster"


def write(directory, nodes, memory, name="chat", **options):
    directory.mkdir(exist_ok=True)
    return str(inventories.write(directory, {name: static_mesh(nodes, memory=memory, **options)}))


def list_versions(api):
    items = api.request("GET", f"/api/v1/namespaces/{api.namespace}/configmaps")["items"]
    return {one["metadata"]["name"]: one["metadata"]["resourceVersion"] for one in items}


def test_second_cluster_changes_nothing_until_it_is_renamed(api, controller, memory, tmp_path):
    with beams(4) as nodes:
        production, staging = (
            write(tmp_path / "production", nodes[:2], memory),
            write(tmp_path / "staging", nodes[2:], memory),
        )

        def run(playbook, file, *arguments):
            return controller().playbook(f"selfheal.cluster.{playbook}", "-i", file, *arguments)

        run("converge", production).ok()
        run("pause", production, "-e", "for=1h").ok()
        before = list_versions(api)
        options = {"topology": "chat", **static_mesh(nodes[2:], memory=memory), "node": nodes[2].name}
        for refused in (
            run("converge", staging, "-e", "converge_clear_holds=true"),
            run("status", staging),
            run("pause", staging, "-e", "for=2h"),
            run("pause", staging, "-e", "for=0"),
            controller().task("selfheal.cluster.maintenance", **options),
            controller().task("selfheal.cluster.maintenance", **options, state="absent"),
        ):
            assert refused.code
            assert REFUSAL in refused.text
            assert "Rename this topology" in refused.text
        assert (list_versions(api), nodes[2].peers()) == (before, frozenset())

        write(tmp_path / "staging", nodes[2:], memory, "chat_staging")
        run("converge", staging).ok()
        wait_whole(nodes[2:])
        assert "no changes are made until" in run("status", production).ok().text


def test_blue_green_needs_no_cure_in_its_file_and_the_printed_command_in_another(controller, memory, tmp_path):
    with beams(4) as nodes:
        blue, green = nodes[:2], nodes[2:]

        def converge(place, listed):
            return controller().playbook("selfheal.cluster.converge", "-i", write(tmp_path / place, listed, memory))

        converge("first", blue).ok()
        converge("first", green).ok()
        assert is_whole(green, steady=False)
        command = shlex.split(re.search(r"`(kubectl .*?)`", converge("second", blue).text)[1])
        subprocess.run(command, env={**os.environ, "KUBECONFIG": os.environ["TEST_KUBECONFIG"]}, check=True)
        converge("second", blue).ok()


def test_task_files_and_a_trial_of_the_second_cluster_fail(api, controller, memory, tmp_path):
    (tmp_path / "none.yml").write_text("- ansible.builtin.meta: noop")
    (tmp_path / "list.yml").write_text("- ansible.builtin.set_fact: {converge_views: {a: [b], b: [a]}}")
    tasks = {"list_nodes_tasks": "list.yml", "connect_tasks": "none.yml", "disconnect_tasks": "none.yml"}

    def run(playbook, stage, nodes, **environment):
        topology = {"strategy": "static", "config": {"nodes": nodes}, "memory": memory, **tasks}
        file = inventories.write(tmp_path, {"web": topology}, f"{stage}.cluster.yml")
        return controller().playbook(f"selfheal.cluster.{playbook}", "-i", str(file), **environment)

    run("converge", "production", ["a", "b"]).ok()
    before = list_versions(api)
    trial = {"SELFHEAL_CLUSTER_SCHEDULE": "staging", "SELFHEAL_CLUSTER_TRIAL": "1"}
    for refused in (run("converge", "staging", ["c", "d"]), run("status", "staging", ["c", "d"], **trial)):
        assert refused.code
        assert REFUSAL in refused.text
    assert list_versions(api) == before
