# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""``status`` names the cluster, its hosts and their states, and the commands that it prints work."""

import re
import shlex

import pytest

from tests.harness.ansible.inventories import write
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import BASENAME, beams, is_whole, join, static_mesh
from tests.harness.erlang.clusters import generated_list

pytestmark = pytest.mark.long
STATUS, CONVERGE, CHECK = "selfheal.cluster.status", "selfheal.cluster.converge", "selfheal.cluster.check"


def test_headline_names_the_hosts_in_a_split_with_a_wrong_cookie_and_while_dns_is_down(ansible):
    def report(playbook):
        printed = ansible.playbook(playbook, "-i", "hosts", "-i", str(file)).stdout
        print(printed)
        return re.search(r"^chat: .*?(?=^ok: |^\[ERROR)", printed, re.MULTILINE | re.DOTALL)[0].splitlines()

    with beams(4) as nodes, nameserver({"chat.test": [node.address for node in nodes]}) as dns:
        source = {"strategy": "dns", "config": {"query": "chat.test", "node_basename": BASENAME, **dns.config}}
        file = write(ansible.home, {"chat": static_mesh(nodes, **source)}, discover=False)
        hosts = (f"web{number} ansible_host={node.address}\n" for number, node in enumerate(nodes, 1))
        (ansible.home / "hosts").write_text("".join(hosts))
        join(nodes[:2])
        join(nodes[2:])
        assert report(CONVERGE) == ["chat: whole: 4 of 4 connected; joined web3, web4"]

        dns.stop()
        assert report(STATUS)[0].endswith("failed: The DNS lookup failed. The 4 last known members are connected.")

        dns.start()
        dns.set_addresses("chat.test", [node.address for node in nodes])
        nodes[2].restart()
        nodes[2].wait_ready()
        nodes[2].eval("erlang:set_cookie(another)")
        shown = report(STATUS)
    assert shown[0] == "chat: not whole: 3 of 4 connected; web3 has the wrong cookie"
    assert shown[5].split()[:3] == [nodes[2].name, "web3", "unusable"]
    assert len(shown) <= 10


def test_status_shows_each_host_with_its_state_and_how_to_resume(ansible):
    project = ansible.home / "production"
    project.mkdir()
    with beams(4) as nodes:
        join(nodes)
        write(project, {"chat": static_mesh(nodes)}, discover=False)
        hosts = (f"web{number} ansible_host={node.address}\n" for number, node in enumerate(nodes, 1))
        (project / "hosts").write_text("".join(hosts))
        ansible.playbook(CONVERGE, "-i", "production").ok()
        ansible.playbook("selfheal.cluster.pause", "-i", "production", "-e", "for=1h").ok()
        nodes[3].kill()
        shown = ansible.playbook(STATUS, "-i", "production").ok().stdout
        assert (
            "chat: not whole: 3 of 4 connected; web4 is down\n  source: static list; inventory: production\n" in shown
        )
        assert re.search(r" web1  member\n", shown), shown
        assert re.search(r" web4  down", shown), shown
        (command,) = re.findall("To resume chat, run: .*ansible-playbook (.*)", shown)
        ansible.playbook(*shlex.split(command)).ok()
        assert "To resume" not in ansible.playbook(STATUS, "-i", "production").ok().stdout


def test_commands_that_pause_and_status_print_resume_and_heal_the_cluster(ansible):
    def follow(shown, start):
        (command,) = re.findall(f"^{start}, run: .*ansible-playbook (.*)", shown, re.MULTILINE)
        return ansible.playbook(*shlex.split(command)).ok().stdout

    with beams(2) as nodes:
        inventory = ("-i", str(write(ansible.home, {"chat": static_mesh(nodes)})))
        assert "Origin:" not in ansible.playbook("selfheal.cluster.pause", *inventory).output
        paused = ansible.playbook("selfheal.cluster.pause", *inventory, "-e", "for=1h", "-e", "why=upgrade").ok().stdout
        assert re.search(
            r"^chat: split: .* Paused: .*\(upgrade, ", ansible.playbook(CHECK, *inventory).stdout, re.MULTILINE
        )
        assert "To heal" not in ansible.playbook(STATUS, *inventory).ok().stdout
        assert "\nTopology 'chat' is resumed. " in follow(paused, "To resume chat")
        follow(ansible.playbook(STATUS, *inventory).ok().stdout, "To heal chat now")
        assert is_whole(nodes)
        nodes[1].kill()
        assert "To heal" not in ansible.playbook(STATUS, *inventory).ok().stdout, "converge cannot start a node"


def test_delay_before_a_prune_names_the_variable_that_ends_it(ansible):
    def converge(listed, *options):
        source = generated_list(ansible.home, [node.name for node in listed])
        chat = static_mesh(listed, **source, policy={"absent_for": "10m", "scope": ["*"]})
        file = write(ansible.home, {"chat": chat}, discover=False)
        return ansible.playbook(CONVERGE, "-i", str(file), *options).ok().stdout

    with beams(3) as nodes:
        converge(nodes)
        shown = converge(nodes[:2])
        assert " is leaving" in shown, shown
        (line,) = re.findall("^To remove .*", shown, re.MULTILINE)
        assert f"; pruned {nodes[2].name}" in ansible.paste_line(line).ok().stdout


def test_printed_command_keeps_the_variables_that_may_select_the_cluster(ansible):
    (ansible.home / "site.yml").write_text("site: east")
    with beams(1) as nodes:
        inventory = ("-i", str(write(ansible.home, {"chat": static_mesh(nodes)}, discover=False)))
        ansible.playbook("selfheal.cluster.pause", *inventory, "-e", "for=1h").ok()
        options = ("-e", "stage=hush1", "-e", "@site.yml", "-e", '{"token": "hush2", "topology_max_rounds": 3}')
        shown = ansible.playbook(STATUS, *inventory, *options, "-e", "ansible_connection=local").ok().stdout
        (line,) = re.findall("^To resume .*", shown, re.MULTILINE)
        pasted = ansible.paste_line(line)
        assert pasted.code
        assert "In -e stage=, replace PUT_YOUR_VALUE_HERE" in " ".join(pasted.text.split())
        assert "To resume" in ansible.playbook(STATUS, *inventory).ok().stdout
        ansible.paste_line(line.replace("PUT_YOUR_VALUE_HERE", "mine")).ok()
        assert "To resume" not in ansible.playbook(STATUS, *inventory).ok().stdout
    assert f"-e stage=PUT_YOUR_VALUE_HERE -e @{ansible.home}/site.yml -e token=PUT_YOUR_VALUE_HERE" in line
    assert "-e ansible_connection=local" in line
    assert "hush" not in shown


def test_name_of_a_host_whose_private_address_another_host_has_removes_nothing(ansible):
    with beams(3) as nodes:
        file = write(ansible.home, {"chat": static_mesh(nodes, policy={"scope": ["*"]})}, discover=False)
        ansible.playbook(CONVERGE, "-i", str(file)).ok()
        write(ansible.home, {"chat": static_mesh(nodes[:2], policy={"scope": ["*"]})}, discover=False)
        hosts = (f"{name} ansible_host={name}.test private_ip={nodes[2].address}\n" for name in ("eu3", "us3"))
        (ansible.home / "hosts").write_text("".join(hosts))
        run = ansible.playbook(CONVERGE, "-i", "hosts", "-i", str(file), "-e", "converge_remove=us3")
        assert (run.code, "ambiguous" in run.text) == (2, True), run.output
        assert nodes[2].name in nodes[0].peers()
