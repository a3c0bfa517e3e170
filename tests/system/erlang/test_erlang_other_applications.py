# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One DNS name lists the hosts of two applications, and each host has its own epmd."""

import re
import subprocess
from contextlib import ExitStack

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest

from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import COOKIE, beam, beams, epmd, join, wait_whole
from tests.harness.erlang.clusters import run_once
from tests.harness.isolation import is_isolated
from tests.harness.loopback import loopback_addresses
from tests.harness.rolling import maintain_once

pytestmark = [pytest.mark.long, pytest.mark.isolated]
NAME = "shop.example.test"
ADMIN = {"other_applications": ["adm*"]}


class Site:
    def __init__(self, stack, memory):
        self._stack, self._memory, self._dns = stack, memory, stack.enter_context(nameserver())
        self._epmds = {}
        self.addresses = loopback_addresses(4)
        rules = ["add table ip epmd", "add chain ip epmd out { type nat hook output priority 0; }"]
        for address in self.addresses:
            port = self._epmds[address] = stack.enter_context(epmd(address))
            rules.append(f"add rule ip epmd out ip daddr {address} tcp dport 4369 dnat to {address}:{port}")
        # A node looks for its peers' epmd on the port of its own.
        rules += [
            f"add rule ip epmd out ip daddr {address} tcp dport {other} dnat to {address}:{port}"
            for address, port in self._epmds.items()
            for other in set(self._epmds.values()) - {port}
        ]
        subprocess.run(["nft", "-f", "-"], input="\n".join(rules), text=True, check=True)
        self.list(self.addresses)

    def list(self, addresses):
        self._dns.set_addresses(NAME, addresses)

    def start(self, basename, host):
        return self.start_as(f"{basename}@{self.addresses[host]}", host)

    def start_as(self, name, host):
        address = self.addresses[host]
        options = {"port": None, "epmd_port": self._epmds[address], "arguments": ["-start_epmd", "false"]}
        return self._stack.enter_context(beam(name, address, **options))

    def topology(self, driver_config, basenames=("web",), **options):
        config = {"query": NAME, "nameservers": [self._dns.spec]}
        first, *others = ({"strategy": "dns", "config": {**config, "node_basename": one}} for one in basenames)
        options["driver_config"] = {"cookie": COOKIE, **driver_config}
        return parse_topology({"topology": "shop", **first, "extra_sources": others, **options})

    def run(self, *arguments, **options):
        return run_once(self.topology(*arguments, **options), memory=str(self._memory))


@pytest.fixture
def site(tmp_path):
    """Start the site only in the test's namespace. A fixture also runs outside it, where the NAT rules would stay."""
    with ExitStack() as stack:
        yield Site(stack, tmp_path) if is_isolated() else None


def test_option_that_the_message_names_makes_the_cluster_whole_and_hides_no_stopped_node(site, tmp_path):
    web, admin = [site.start("web", host) for host in (0, 1, 2)], [site.start("admin", host) for host in (2, 3)]
    absent = f"web@{site.addresses[3]}"
    result = site.run({})
    assert result["verdict"] == "not_whole"
    assert "driver_config.other_applications" in result["unreachable_nodes"][absent]

    result = site.run(ADMIN, policy={"on_unreachable": "fail"})
    assert (result["verdict"], result["warnings"], result["steps"]) == ("whole", [], [])
    assert result["desired"] == [node.name for node in web]
    for begins in (True, False):
        assert "msg" not in maintain_once(site.topology(ADMIN), tmp_path, MaintenanceRequest(web[0].name, begins, 20))

    web[2].kill()  # a known member, whose epmd now lists only the other application
    admin[1].kill()  # an empty epmd
    for _run in range(2):
        result = site.run(ADMIN)
        assert (result["verdict"], set(result["unreachable_nodes"])) == ("not_whole", {web[2].name, absent})


def test_wrong_basename_leads_the_message_unless_the_other_node_is_known_to_be_foreign(site):
    nodes = [site.start("web", host) for host in range(4)]
    message = site.run({}, ("shop",))["msg"]
    assert "web@…, not shop@…" in message
    assert "other_applications" not in message
    (basename,) = set(re.findall(r"set config.node_basename: (\w+)", message))
    assert site.run({}, (basename,))["desired"] == [node.name for node in nodes]
    nodes[0].kill()
    site.start("admin", 0)
    assert "is called" not in site.run(ADMIN)["unreachable_nodes"][nodes[0].name]


@pytest.mark.parametrize("name", ["shop@{address}", "web@web4"])
def test_only_node_with_another_name_is_to_be_renamed(site, name):
    nodes, address = [site.start("web", host) for host in range(3)], site.addresses[3]
    odd = site.start_as(name.format(address=address), 3)
    message = site.run({})["unreachable_nodes"][f"web@{address}"]
    assert "the listed name" in message
    assert "set config" not in message
    odd.kill()
    nodes.append(site.start("web", 3))
    assert site.run({})["verdict"] == "whole"


def test_both_applications_form_one_mesh(site):
    nodes = [site.start(basename, host) for host, basename in enumerate(("web", "web", "admin", "admin"))]
    result = site.run({"other_applications": ["web", "admin"]}, ("web", "admin"))
    assert (result["verdict"], result["warnings"]) == ("whole", [])
    wait_whole(nodes)


def test_option_makes_no_member_removable(site):
    web = [site.start("web", host) for host in range(3)]
    site.start("admin", 3)
    join(web)
    assert site.run(ADMIN)["verdict"] == "whole"
    site.list(site.addresses[3:])  # without that address, this would be an empty source
    policy = {"absent_for": 0, "confirmation_interval": 0, "max_prune": "100%", "allow_empty": True, "min_nodes": 0}
    result = site.run(ADMIN, policy=policy)
    assert not result["changed"]
    assert result["verdict"] not in ("whole", "empty")
    wait_whole(web)


def test_other_application_is_recognised_without_epmd(site):
    with beams(2, basename="web") as web, beams(1, basename="admin", port=web[0].port) as admin:
        site.list([node.address for node in (*web, *admin)])
        assert site.run({"port": web[0].port})["verdict"] == "not_whole"
        assert site.run({"port": web[0].port, **ADMIN})["verdict"] == "whole"
