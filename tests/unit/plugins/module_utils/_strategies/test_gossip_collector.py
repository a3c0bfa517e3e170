# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from collections.abc import Iterator, Sized

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, PARTIAL, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.gossip.collector import (
    MAX_NAMES,
    MAX_NAMES_PER_SENDER,
    MAX_PACKETS_PER_SECOND,
    MAX_SENDERS,
    HeartbeatCollector,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.gossip.packet import UnreadablePacketError

from tests.harness.messages import mentions

PORT = 45892


def node_of(packet: bytes) -> str:
    if b"@" in packet:
        return packet.decode()
    raise UnreadablePacketError(packet.decode())


@pytest.fixture
def collector() -> HeartbeatCollector:
    return HeartbeatCollector(node_of)


def result(collector: HeartbeatCollector, dropped: int = 0) -> Discovery:
    return collector.build_discovery("a channel", 6.0, dropped)


def test_each_name_announced_by_gossip_becomes_one_node(collector: HeartbeatCollector) -> None:
    for now, (packet, sender) in enumerate([(b"app@b", "10.0.0.2"), (b"app@a", "10.0.0.1"), (b"app@b", "10.0.0.2")]):
        collector.collect_packet(packet, sender, PORT, now)
    found = result(collector)
    assert (found.status, found.authoritative) == (COMPLETE, False)
    assert found.nodes == (
        Node("app@a", "a", attributes={"heard_from": ["10.0.0.1"]}),
        Node("app@b", "b", attributes={"heard_from": ["10.0.0.2"]}),
    )


def test_same_node_name_from_several_senders_makes_the_discovery_partial(collector: HeartbeatCollector) -> None:
    """This happens if every host calls its node app@127.0.0.1."""
    for number in (3, 1, 2, 4):
        collector.collect_packet(b"app@127.0.0.1", f"10.0.0.{number}", PORT, 0)
    collector.collect_packet(b"app@b", "10.0.0.9", PORT, 0)
    found = result(collector)
    assert (found.status, found.names) == (PARTIAL, {"app@127.0.0.1", "app@b"})
    (reason,) = found.reasons
    assert "'app@127.0.0.1'" in reason
    assert "4 addresses (10.0.0.1, 10.0.0.2, 10.0.0.3, …)" in reason


def test_gossip_without_packets_fails_and_says_where_and_how_long_it_listened(collector: HeartbeatCollector) -> None:
    with pytest.raises(DiscoveryError) as error:
        result(collector)
    text = str(error.value)
    assert mentions(text, "no heartbeat", "6 s", "a channel", "no packet arrived", "config.port")


def test_gossip_discovery_fails_with_packet_counts_if_no_packet_is_readable(collector: HeartbeatCollector) -> None:
    for number in range(5):
        collector.collect_packet(b"undecipherable", f"10.0.0.{number}", PORT, 0)
        collector.collect_packet(b"alien", "10.0.0.1", PORT, 0)
    collector.collect_packet(b"noise", "10.0.0.1", PORT, 0)
    with pytest.raises(DiscoveryError) as error:
        result(collector, dropped=7)
    assert str(error.value) == (
        "no heartbeat was received in 6 s on a channel: 5 packets from 10.0.0.1: alien; 1 packet from 10.0.0.1: noise;"
        " 5 packets from 5 senders (10.0.0.0, 10.0.0.1, 10.0.0.2, …): undecipherable;"
        " 7 packets were dropped because they arrived faster than they could be read"
    )


@pytest.mark.parametrize(("packet", "dropped"), [(b"noise", 0), (b"app@b", 1)])
def test_unreadable_or_dropped_packet_makes_the_discovery_partial(
    collector: HeartbeatCollector, packet: bytes, dropped: int
) -> None:
    collector.collect_packet(b"app@a", "10.0.0.1", PORT, 0)
    collector.collect_packet(packet, "10.0.0.2", PORT, 0)
    found = result(collector, dropped)
    assert (found.status, found.authoritative, len(found.reasons)) == (PARTIAL, False, 1)
    assert "app@a" in found.names


def test_packets_are_rate_limited_per_sender(collector: HeartbeatCollector) -> None:
    for number in range(MAX_PACKETS_PER_SECOND + 5):
        collector.collect_packet(b"app@a", "10.0.0.9", PORT, 3.0 + number / 10_000)
    collector.collect_packet(b"app@late", "10.0.0.9", PORT, 3.9)
    collector.collect_packet(b"app@beside", "10.0.0.9", 4000, 3.9)
    collector.collect_packet(b"app@b", "10.0.0.2", PORT, 3.9)
    collector.collect_packet(b"app@c", "10.0.0.9", PORT, 4.0)
    found = result(collector)
    assert found.names == {"app@a", "app@beside", "app@b", "app@c"}
    assert found.status == PARTIAL
    (reason,) = found.reasons
    assert reason.startswith(
        "6 packets from 10.0.0.9: the packets were ignored, because one sender sent more than 1000"
    )


def test_gossip_accepts_a_limited_number_of_node_names_per_sender(collector: HeartbeatCollector) -> None:
    for number in range(MAX_NAMES_PER_SENDER + 3):
        collector.collect_packet(f"fake@{number}".encode(), "10.0.0.9", PORT, number)
    collector.collect_packet(b"fake@0", "10.0.0.9", PORT, 0)
    collector.collect_packet(b"app@a", "10.0.0.1", PORT, 0)
    found = result(collector)
    assert len(found.nodes) == MAX_NAMES_PER_SENDER + 1
    assert "app@a" in found.names
    assert found.reasons == (
        "3 packets from 10.0.0.9: the packets were ignored, because one sender announced more than 256 node names",
    )


def test_gossip_limits_the_number_of_node_names_and_senders(collector: HeartbeatCollector) -> None:
    """Thousands of names from thousands of addresses cause neither unbounded memory use nor a failure."""
    for number in range(3 * MAX_SENDERS):
        address = f"10.{number >> 16}.{number >> 8 & 255}.{number & 255}"
        collector.collect_packet(f"fake@{number}".encode(), address, PORT, 0)
        collector.collect_packet(b"noise", address, PORT, 0)
    collector.collect_packet(b"fake@1", "10.255.0.1", PORT, 0)
    found = result(collector)
    assert (found.status, len(found.nodes)) == (PARTIAL, MAX_NAMES)
    assert any("at least 4096 senders (10.0.0.0, " in reason for reason in found.reasons)
    stored_sizes = list(sizes(collector))
    assert len(stored_sizes) > 2
    assert max(stored_sizes) <= max(MAX_NAMES, MAX_SENDERS)


def sizes(thing: object) -> Iterator[int]:
    """Yield the size of every collection in an object, recursively."""
    for value in vars(thing).values():
        if isinstance(value, Sized):
            yield len(value)
        for inner in value.values() if isinstance(value, dict) else ():
            if hasattr(inner, "__dict__"):
                yield from sizes(inner)


def test_gossip_stores_a_limited_number_of_senders_per_node_name(collector: HeartbeatCollector) -> None:
    for number in range(100):
        collector.collect_packet(b"app@a", f"10.0.0.{number}", PORT, 0)
    assert len(result(collector).nodes[0].attributes["heard_from"]) == 8
