# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the README's commands and plays on real Erlang nodes. test_docs.py checks its variables for AWX."""

import re
import shlex
import sys
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.code_blocks import blocks, files
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, write_cookie
from tests.harness.kubernetes.double import kube_api
from tests.harness.paths import ROOT

README = ROOT / "README.md"
pytestmark = pytest.mark.long


def _block(words: str) -> str:
    (text,) = (block.text for block in blocks(README) if words in block)
    return text


@contextmanager
def _project(home: Path, nodes: Sequence[Beam], strategy: str) -> Generator[Ansible]:
    """List the nodes in the source, and write the README's cluster file for it."""
    shown = yaml.safe_load(files(blocks(README))["app.cluster.yml"])
    topology = shown["topologies"]["chat"]
    topology["driver_config"]["port"] = nodes[0].port
    ansible = Ansible(home, CHAT_COOKIE_FILE=str(write_cookie(home, COOKIE)))
    with kube_api() if strategy == "kubernetes" else nameserver(zones=("example.net",)) as source:
        if strategy == "kubernetes":
            source.add_slice("chat-1", [source.endpoint(node.address) for node in nodes], service="chat")
            ansible.environment["KUBECONFIG"] = source.kubeconfig(home / "kubeconfig")
        else:
            (options,) = re.findall(r"For DNS, use `(.+?)` and `(.+?)`", README.read_text())
            topology |= yaml.safe_load("\n".join(options))
            source.set_addresses(topology["config"]["query"], [node.address for node in nodes])
            topology["config"] |= source.config
        (home / "app.cluster.yml").write_text(yaml.safe_dump(shown))
        yield ansible


@pytest.mark.parametrize("strategy", ["kubernetes", "dns"])
@pytest.mark.runs("README.md", "app.cluster.yml", "selfheal.cluster.status", "wrong cookie")
def test_commands_list_and_heal_the_nodes_and_name_the_cause(tmp_path: Path, strategy: str) -> None:
    _export, listing, status, converge = (
        shlex.split(line, comments=True) for line in _block("selfheal.cluster.status").splitlines()
    )
    with beams(3, basename="chat") as nodes, _project(tmp_path, nodes, strategy) as ansible:
        assert sorted(ansible.run(*listing).ok().stdout.split()[2:]) == [f"chat.{node.name}" for node in nodes]
        ansible.run(*status).ok()
        assert nodes[0].peers() == set()

        nodes[2].eval("erlang:set_cookie(node(), another)")
        ansible.run(*converge).ok()
        printed = ansible.run(*status).ok().text.replace(f":{nodes[0].port}", ":9100")
        for number, node in enumerate(nodes, 1):
            printed = re.sub(rf"{re.escape(node.address)}\b", f"10.0.0.{number}", printed)
        shown, printed = _block("wrong cookie"), re.sub(r"since [\d :-]+ UTC", "since 05:12 UTC", printed)
        assert re.search(r"chat: not whole: 2 of 3 connected; \S+ has the wrong cookie", printed), printed
        assert strategy != "dns" or " ".join(shown.split()) in printed, printed
        assert is_whole(nodes[:2])


@pytest.mark.runs("README.md", "selfheal.cluster.pause")
def test_commands_pause_and_resume_and_the_callback_hides_the_banners(tmp_path: Path) -> None:
    pause, resume = (shlex.split(line, comments=True) for line in _block("selfheal.cluster.pause").splitlines())
    (callback,) = re.findall(r"`ANSIBLE_STDOUT_CALLBACK=(.+?)`", README.read_text())
    converge = [*pause[:3], "selfheal.cluster.converge"]
    with beams(2, basename="chat") as nodes, _project(tmp_path, nodes, "dns") as ansible:
        ansible.run(*pause).ok()
        ansible.run(*converge).ok()
        assert nodes[0].peers() == set()
        ansible.run(*resume).ok()
        printed = ansible.run(*converge, ANSIBLE_STDOUT_CALLBACK=callback).ok().stdout
        assert is_whole(nodes)
    assert "chat: whole" in printed
    assert "PLAY" not in printed


@pytest.mark.parametrize(
    "call", [pytest.param(call, marks=pytest.mark.runs("README.md", call)) for call in ("roles:", "tasks:")]
)
def test_play_heals_the_cluster(tmp_path: Path, call: str) -> None:
    (tmp_path / "play.yml").write_text(_block(call))
    server = f"ansible_connection=local ansible_python_interpreter={sys.executable}"
    with beams(2, basename="chat") as nodes, _project(tmp_path, nodes, "dns") as ansible:
        (tmp_path / "hosts").write_text("[web]\n" + "".join(f"{node.address} {server}\n" for node in nodes))
        run = ansible.playbook("play.yml", "-i", "hosts", "-i", "app.cluster.yml").ok()
        assert is_whole(nodes)
    assert "WARNING" not in run.output
