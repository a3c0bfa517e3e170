# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The peer URLs and start options that the etcd driver derives for a new or moved member."""

from collections.abc import Mapping, Set
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.member_urls import (
    GuessedPeerUrls,
    MemberUrlGuesser,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.options import OPTIONS
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.member_lists import Member
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node


def layout(
    name: str = "kv{}",
    address: str = "10.0.0.{}",
    peers: str = "http://10.0.0.{}:2380",
    clients: str = "http://10.0.0.{}:2379",
    addresses: Mapping[str, Set[str]] | None = None,
    **config: Any,
) -> MemberUrlGuesser:
    """Return the layout of two listed members. Each pattern is filled in with the member's number."""
    examples = [
        (
            Node(name.format(n), address.format(n)),
            Member(str(n), f"m{n}", tuple(peers.format(n, n).split(",")), (clients.format(n),)),
        )
        for n in (1, 2)
    ]
    return MemberUrlGuesser(
        {**dict.fromkeys(OPTIONS.names), **config}, [one for _node, one in examples], examples, addresses or {}
    )


POD = "kv-{}.kv.prod.svc.cluster.local"
RESOLVED = {f"host{n}.test": {f"10.0.0.{n}"} for n in (1, 2)}


@pytest.mark.parametrize(
    ("name", "peers", "expected"),
    [
        ("kv{}", "http://10.0.0.{}:2380", "http://10.0.0.4:2380"),
        (POD, "https://10.0.0.{}:2380", "https://10.0.0.4:2380"),
        (POD, f"https://{POD}:2380", f"https://{POD.format(4)}:2380"),
        (f"etcd@{POD}", "http://KV-{}.kv:2380", "http://kv-4.kv:2380"),
        ("kv{}", "http://kv{}:2380", "http://kv4:2380"),
        ("kv{}", "http://kv{}.peers.test:2380", "http://kv4.peers.test:2380"),
        ("label{}", "http://host{}.test:2380", "http://10.0.0.4:2380"),
        ("10.0.0.{}", "http://host{}.test:2380", "http://10.0.0.4:2380"),
        ("kv{}", "http://10.0.0.{}:2380,http://10.0.1.{}:2380", "http://10.0.0.4:2380"),
    ],
)
def test_peer_url_of_a_new_member_follows_the_pattern_of_existing_members(name: str, peers: str, expected: str) -> None:
    found = layout(name, peers=peers, addresses=RESOLVED)
    assert found.peer_urls(Node(name.format(4), "10.0.0.4")) == (expected,)


def test_peer_url_scheme_is_not_copied_from_an_unstarted_member() -> None:
    plain = layout()
    unstarted = Member("3", peers=("https://10.0.0.3:2380",), started=False)
    found = MemberUrlGuesser(plain.config, [*plain.members, unstarted], plain.examples)
    assert found.peer_urls(Node("kv4", "fd00::4")) == ("http://[fd00::4]:2380",)


def test_unresolvable_peer_host_names_do_not_imply_a_separate_peer_network() -> None:
    found = layout("10.0.0.{}", peers="http://host{}.test:2380", clients="http://host{}.test:2379")
    assert found.peer_urls(Node("10.0.0.4", "10.0.0.4")) == ("http://10.0.0.4:2380",)


@pytest.mark.parametrize(
    "options",
    [
        {"peers": "http://10.0.1.{}:2380"},
        {"peers": "http://[fd00::{}]:2380"},
        {"peers": "http://peer{}.test:2380"},
        {"peers": "http://localhost:238{}"},
        {"address": "192.0.2.{}"},
    ],
    ids=["IPv4", "IPv6", "names", "localhost", "NAT"],
)
def test_new_member_on_a_separate_peer_network_requires_a_peer_address(options: dict[str, str]) -> None:
    node = Node("new", "10.0.0.4")
    with pytest.raises(ValueError, match=r"driver_config\.peer_addresses"):
        layout(**options).peer_urls(node)
    assert layout(**options).peer_urls(node._replace(peer_address="fd00::4")) == ("http://[fd00::4]:2380",)


def test_peer_addresses_option_overrides_the_discovered_peer_address() -> None:
    found = layout(peer_port=7001, peer_addresses={"kv4": ["10.0.1.4", "https://[fd00::4]:7002"]})
    urls = found.peer_urls(Node("kv4", "10.0.0.4", peer_address="10.0.2.4"))
    assert urls == ("http://10.0.1.4:7001", "https://[fd00::4]:7002")


def test_peer_address_of_another_member_is_refused() -> None:
    with pytest.raises(ValueError, match=r"10\.0\.0\.2:2380"):
        layout().peer_urls(Node("kv4", "10.0.0.4", peer_address="10.0.0.2"))


def start_options(found: MemberUrlGuesser, node: Node, *others: Member) -> dict[str, str]:
    added = Member("4", peers=found.peer_urls(node), voter=False, started=False)
    return found.startup_environment(added, [*found.members, *others, added], node.name, node)


def test_start_options_list_every_member_and_bracket_ipv6_addresses() -> None:
    unstarted = Member("3", peers=("http://10.0.0.3:2380",), started=False)
    options = start_options(layout(), Node("kv4", "fd00::4"), unstarted)
    assert options["ETCD_INITIAL_CLUSTER"].endswith("0.2:2380,3=http://10.0.0.3:2380,kv4=http://[fd00::4]:2380")
    assert options["ETCD_LISTEN_CLIENT_URLS"] == options["ETCD_ADVERTISE_CLIENT_URLS"] == "http://[fd00::4]:2379"


NAMED = Node("host4.test")


def listed_by_name(*found: str, **options: Any) -> MemberUrlGuesser:
    """Return the layout of members that are listed by host name. The name of the new node resolves to ``found``."""
    return layout("host{}.test", "host{}.test", addresses={**RESOLVED, NAMED.name: set(found)}, **options)


def advertised(found: MemberUrlGuesser) -> tuple[str, str]:
    options = start_options(found, NAMED)
    return options["ETCD_INITIAL_ADVERTISE_PEER_URLS"], options["ETCD_ADVERTISE_CLIENT_URLS"]


@pytest.mark.parametrize("peers", ["http://10.0.0.{}:2380", "http://host{}.test:2380"])
@pytest.mark.parametrize("clients", ["http://10.0.0.{}:2379", "http://host{}.test:2379"])
def test_each_url_of_a_node_listed_by_name_follows_the_members(peers: str, clients: str) -> None:
    found = listed_by_name("10.0.0.4", "fd00::4", "127.0.1.1", peers=peers, clients=clients)
    assert advertised(found) == (peers.format(4), clients.format(4))


@pytest.mark.parametrize("found", [(), ("10.0.0.4", "10.0.1.4"), ("fd00::4",), ("127.0.1.1",)])
def test_unclear_address_is_asked_for_only_if_a_url_needs_it(found: tuple[str, ...]) -> None:
    with pytest.raises(ValueError, match=r"in the source or in driver_config\.peer_addresses$"):
        listed_by_name(*found).peer_urls(NAMED)
    given = listed_by_name(*found, peer_addresses={NAMED.name: "10.0.0.4"})
    assert advertised(given) == ("http://10.0.0.4:2380", "http://10.0.0.4:2379")
    assert listed_by_name(*found).peer_urls(Node(NAMED.name, "10.0.0.4")) == ("http://10.0.0.4:2380",)

    with pytest.raises(ValueError, match=r"IP address in the source$"):
        listed_by_name(*found, peers="http://host{}.test:2380").peer_urls(NAMED)
    for clients in ("http://host{}.test:2379", "http://0.0.0.0:2379"):
        by_name = listed_by_name(*found, peers="http://host{}.test:2380", clients=clients)
        assert advertised(by_name) == ("http://host4.test:2380", "http://host4.test:2379")


def test_moved_member_that_is_listed_by_name_keeps_an_address_in_its_peer_url() -> None:
    member = Member("4", "m4", ("http://10.0.0.4:2380",), ("http://10.0.0.9:2379",))
    assert listed_by_name("10.0.0.9").guess_new_peer_urls(NAMED, member) == (("http://10.0.0.9:2380",), True)
    assert listed_by_name("10.0.0.9", "10.0.1.9").guess_new_peer_urls(NAMED, member) == GuessedPeerUrls()


def test_new_member_is_named_after_the_attribute_member_name() -> None:
    options = start_options(layout(), Node("10.0.0.4", "10.0.0.4", attributes={"member_name": "etcd4"}))
    assert options["ETCD_NAME"] == "etcd4"
    assert options["ETCD_INITIAL_CLUSTER"].endswith(",etcd4=http://10.0.0.4:2380")


def test_member_with_a_host_name_listens_on_all_interfaces() -> None:
    found = layout(POD, peers=f"https://{POD}:2380", clients=f"https://{POD}:2379")
    options = start_options(found, Node(POD.format(4), "10.0.0.4"))
    assert options["ETCD_LISTEN_PEER_URLS"] == "https://0.0.0.0:2380"
    assert options["ETCD_ADVERTISE_CLIENT_URLS"] == f"https://{POD.format(4)}:2379"


@pytest.mark.parametrize(
    ("cluster", "peers", "clients", "expected"),
    [
        ({}, "https://10.0.0.3:7001", "10.0.0.9", GuessedPeerUrls(("https://10.0.0.9:7001",), is_certain=True)),
        ({}, "http://10.0.0.3:2380", "10.0.0.3", GuessedPeerUrls(("http://10.0.0.9:2380",))),
        ({}, "http://old.test:2380", "10.0.0.9", GuessedPeerUrls(("http://10.0.0.9:2380",))),
        ({}, "http://10.0.0.9:2380", "10.0.0.9", GuessedPeerUrls()),
        ({}, "http://10.0.0.3:2380,http://10.0.1.3:2380", "10.0.0.9", GuessedPeerUrls()),
        ({"peers": "http://10.0.1.{}:2380"}, "http://10.0.1.3:2380", "10.0.0.9", GuessedPeerUrls()),
        ({"peers": "http://kv{}.test:2380"}, "http://kv3.test:2380", "10.0.0.9", GuessedPeerUrls()),
        (
            {"peer_addresses": {"kv3": "10.0.0.2"}},
            "http://10.0.0.3:2380",
            "10.0.0.9",
            GuessedPeerUrls(("http://10.0.0.2:2380",)),
        ),
    ],
    ids=["moved", "not advertised", "name", "same URL", "two URLs", "peer network", "stale DNS record", "in use"],
)
def test_peer_url_is_updated_only_if_the_new_url_is_unambiguous(
    cluster: dict[str, Any], peers: str, clients: str, expected: GuessedPeerUrls
) -> None:
    member = Member("3", "m3", tuple(peers.split(",")), (f"http://{clients}:2379",))
    assert layout(**cluster).guess_new_peer_urls(Node("kv3", "10.0.0.9"), member) == expected
