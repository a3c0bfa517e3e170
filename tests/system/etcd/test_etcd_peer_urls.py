# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The etcd driver with host names, a separate peer network, and members that their peers cannot reach."""

import time
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd import Member, etcds, hex_ids, peer_urls, start_at_unregistered_peer_url
from tests.harness.etcd_networks import HostNames, routed
from tests.harness.etcd_runs import LIVE, heal, operations, refusals, start_options, warnings
from tests.harness.kubernetes.double import kube_api
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

UPDATES = {"update_peer_urls": True}


def test_stateful_set_grows_when_certificates_have_dns_names_but_no_ip_addresses(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The controller is outside Kubernetes, so it cannot resolve the names. The peers use TLS too."""
    authority = CertificateAuthority(tmp_path)
    with kube_api() as api:
        names = HostNames(tmp_path, monkeypatch, f"{{}}.kv.{api.namespace}.svc.cluster.local")
        addresses = names.register(loopback_addresses(4))
        names.resolvable.clear()

        def configure(member: Member) -> None:
            member.peer_url = member.peer_url.replace("http:", "https:")
            names.configure(member)
            member.certificate = authority.issue(names.of(member))
            # On loopback all peers connect from 127.0.0.1.
            peer = authority.issue(names.of(member), "127.0.0.1")
            member.options |= {"peer-cert-file": peer, "peer-key-file": peer}
            member.options["peer-trusted-ca-file"] = authority.certificate

        with etcds(3, authority, addresses, configure=configure) as members:
            newcomer = members.newcomer()
            pods = [api.endpoint(one.address, one.name, hostname=one.name) for one in members.made]
            api.add_slice("kv-1", pods, service="kv")
            tls = {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("us"))}
            source = {**api.auth, "namespace": api.namespace, "service_name": "kv", "mode": "hostname"}
            options = {"strategy": "kubernetes", "config": source, "driver_config": {"tls": tls}}
            result = heal(members, **options)
            assert refusals(result) == {names.of(newcomer): "awaiting_start"}, warnings(result)
            assert peer_urls(members[0]) == {one.peer_url for one in members.made}
            assert newcomer.address not in str(start_options(result))
            assert not heal(members, **options)["changed"]
            newcomer.start_with(start_options(result))
            assert heal(members, **options)["verdict"] == "whole"

            wrong = [{"name": f"other{n}.kv.test", "address": one.address} for n, one in enumerate(members)]
            with pytest.raises(RoundError, match=r"certificate is not accepted.*other0\.kv\.test"):
                heal(members, config={"nodes": wrong}, driver_config={"tls": tls})


def test_node_listed_by_name_joins_members_whose_peer_certificates_have_only_addresses(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority, names = CertificateAuthority(tmp_path), HostNames(tmp_path, monkeypatch)

    def configure(member: Member) -> None:
        network.configure(member)
        member.peer_url, own = member.peer_url.replace("http:", "https:"), authority.issue(member.address)
        member.options |= {"peer-cert-file": own, "peer-key-file": own, "peer-trusted-ca-file": authority.certificate}

    with routed(2) as network, etcds(1, addresses=names.register(network.addresses), configure=configure) as members:
        newcomer = members.newcomer()
        name, source = names.of(newcomer), {"nodes": list(names.resolvable)}
        del names.resolvable[name]
        result = heal(members, config=source)
        assert (result["changed"], refusals(result)) == (False, {name: "peer_url"})
        assert "Give the node's IP address" in warnings(result)
        advised = heal(members, check=True, config=source, driver_config={"peer_addresses": {name: newcomer.address}})
        assert operations(advised["steps"]) == ["add_learner"]

        names.resolvable[name] = newcomer.address
        start = start_options(heal(members, config=source))
        assert peer_urls(members[0]) == {one.peer_url for one in members.made}
        assert start["ETCD_ADVERTISE_CLIENT_URLS"] == newcomer.url
        newcomer.start_with(start)
        wait_until(lambda: heal(members, config=source)["verdict"] == "whole", 60, "the promotion")


@pytest.mark.parametrize("listed_by", ["name", "address"])
def test_dead_member_without_a_dns_record_is_replaced(
    listed_by: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    names = HostNames(tmp_path, monkeypatch)

    def run(*nodes: Member) -> dict[str, Any]:
        return heal(nodes, config={"nodes": [names.of(one) if listed_by == "name" else one.address for one in nodes]})

    with etcds(3, addresses=names.register(loopback_addresses(4)), configure=names.configure) as members:
        dead = next(member for member in members if not member.leads())
        staying, successor, dead_id = [one for one in members if one is not dead], members.newcomer(), dead.id
        dead.kill()
        if listed_by == "address":
            record = names.resolvable.pop(names.of(dead))
            result = run(*members)
            assert list(refusals(result).values())[0] == "unidentified", "no run has seen its address yet"
            assert f"add {dead_id} to driver_config.lost" in warnings(result)
            names.resolvable[names.of(dead)] = record
            run(*members)
        del names.resolvable[names.of(dead)]
        assert not run(*members)["changed"], "it is still listed"
        result = run(*staying, successor)
        assert operations(result["steps"]) == ["remove", "add_learner"], warnings(result)
        successor.start_with(start_options(result))
        assert run(*staying, successor)["verdict"] == "whole"


def test_joining_over_a_separate_peer_network_requires_the_peer_addresses_option() -> None:
    def configure(member: Member) -> None:
        member.peer_url = f"http://{loopback_addresses(1)[0]}:2380"

    with etcds(1, configure=configure) as members:
        (first,), second, third = members, members.newcomer(), members.newcomer()
        assert heal(members, driver_config=UPDATES)["verdict"] == "whole"
        for check in (True, False):
            result = heal([first, second], check=check)
            assert (result["changed"], refusals(result)) == (False, {second.name: "peer_url"})
            assert "driver_config.peer_addresses" in warnings(result)

        nodes = [first.node, {**second.node, "peer_address": second.peer_url[len("http://") : -len(":2380")]}]
        start = start_options(heal(members, config={"nodes": nodes}))
        assert (start["ETCD_LISTEN_PEER_URLS"], start["ETCD_ADVERTISE_CLIENT_URLS"]) == (second.peer_url, second.url)
        assert not heal(members, config={"nodes": nodes})["changed"]
        second.start_with(start)
        assert heal(members, config={"nodes": nodes})["verdict"] == "whole"

        both = [third.peer_url, f"http://{loopback_addresses(1)[0]}:7001"]
        config = {"peer_addresses": {third.name: both}}
        third.start_with(start_options(heal(members.made, driver_config=config)))
        assert heal(members.made, driver_config=config)["verdict"] == "whole"
        assert peer_urls(first) == {first.peer_url, second.peer_url, *both}
        # An unlisted member is found at its client URL.
        assert refusals(heal([first, second])) == {third.name: "prune_live"}
        assert heal([first, second])["table"]["tolerance"] == 1


def test_stale_peer_url_is_reported_and_updated_only_on_request() -> None:
    with etcds(3) as members:
        moved = next(member for member in members if not member.leads())
        number, registered = moved.id, peer_urls(members[0])
        moved.kill()
        outdated = [dict(member.node) for member in members]
        moved.move()
        start_at_unregistered_peer_url(moved, members)
        result = heal(members, config={"nodes": outdated})
        assert (result["changed"], "put its new address into the source" in warnings(result)) == (False, True)

        result = heal([*members, members.newcomer()])
        assert (result["changed"], result["verdict"]) == (False, "not_whole")
        assert refusals(result) == {moved.name: "peer_url", "kv4": "changing"}
        assert f"etcdctl member update {number} --peer-urls={moved.peer_url}" in warnings(result)
        assert "driver_config.update_peer_urls" in warnings(result)

        assert operations(heal(members, check=True, driver_config=UPDATES)["steps"]) == ["update_peer_url"]
        assert peer_urls(members[0]) == registered
        result = heal(members, driver_config=UPDATES)
        assert (operations(result["steps"]), result["verdict"]) == (["update_peer_url"], "whole"), warnings(result)
        assert peer_urls(members[0]) == {member.peer_url for member in members}
        assert not heal(members, driver_config=UPDATES)["changed"]

        # Only the operator knows a new port.
        moved.kill()
        moved.peer_url = f"http://{moved.address}:7001"
        start_at_unregistered_peer_url(moved, members)
        result = heal(members, driver_config=UPDATES)
        assert (result["changed"], refusals(result)) == (False, {moved.name: "peer_url"})
        config = {**UPDATES, "peer_addresses": {moved.name: f"{moved.address}:7001"}}
        assert heal(members, driver_config=config)["verdict"] == "whole"


def test_learner_that_is_cut_off_is_reported_and_not_promoted() -> None:
    with routed(2) as network, etcds(1, addresses=network.addresses, configure=network.configure) as members:
        learner = members.newcomer()
        learner.start_with(start_options(heal(members.made)))
        with network.isolated(learner):
            # The leader notices the cut after 5 s at the earliest, and until then etcd would promote the learner.
            start = time.monotonic()
            result = heal(members.made, driver_config=UPDATES)
            assert time.monotonic() - start < 30, "the wait for a learner that is behind"
            assert (result["changed"], result["verdict"]) == (False, "not_whole")
            assert [step["state"] for step in result["steps"]] in ([], ["failed"])
            assert f"peers cannot reach it at {learner.peer_url}" in warnings(result)
        wait_until(lambda: heal(members.made)["verdict"] == "whole", 30, "the promotion")


def test_cluster_is_reported_unhealthy_while_a_voter_is_cut_off_from_its_peers() -> None:
    with routed(3) as network, etcds(3, addresses=network.addresses, configure=network.configure) as members:
        follower = next(member for member in members if not member.leads())
        with network.isolated(follower):
            result = heal(members, policy=LIVE, driver_config=UPDATES)
            assert (result["verdict"], refusals(result)) == ("not_whole", {follower.name: "peer_url"})
            assert len(hex_ids(follower)) == 3
