# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.gossip.listener import (
    GossipChannel,
    parse_gossip_address,
)


def channel(**config: object) -> GossipChannel:
    return parse_gossip_address(parse_source({"topology": "chat", "strategy": "gossip", "config": config}).config)


@pytest.mark.parametrize(
    ("config", "text"),
    [
        ({}, "multicast group 233.252.1.32, port 45892, default interface"),
        ({"if_addr": "0.0.0.0", "multicast_if": "0.0.0.0"}, "default interface"),
        ({"multicast_addr": "239.1.1.1", "port": 4000}, "multicast group 239.1.1.1, port 4000"),
        ({"multicast_if": "10.0.0.1", "multicast_ttl": 1}, "interface 10.0.0.1"),
        ({"if_addr": "10.0.0.1"}, "interface 10.0.0.1"),
        ({"if_addr": "10.0.0.1", "multicast_if": "10.0.0.1"}, "interface 10.0.0.1"),
        (
            {"broadcast_only": True, "multicast_addr": "255.255.255.255"},
            "broadcast address 255.255.255.255, port 45892",
        ),
    ],
)
def test_options_determine_the_listening_address_and_interface(config: dict[str, object], text: str) -> None:
    assert text in str(channel(**config))


@pytest.mark.parametrize(
    ("config", "option", "text"),
    [
        ({"multicast_ttl": -1}, "config.multicast_ttl", "-1 is not between 0 and 255"),
        ({"multicast_ttl": 256}, "config.multicast_ttl", "256 is not between 0 and 255"),
        ({"multicast_addr": "10.0.0.1"}, "config.multicast_addr", "'10.0.0.1' is not a multicast group (224.0.0.0 to"),
        ({"multicast_addr": "255.255.255.255"}, "config.multicast_addr", "for a broadcast address set"),
        ({"multicast_addr": "ff02::1"}, "config.multicast_addr", "'ff02::1' is not an IPv4 address, and libcluster's"),
        (
            {"multicast_addr": "all-nodes.example"},
            "config.multicast_addr",
            "'all-nodes.example' is not an IPv4 address",
        ),
        ({"multicast_if": "eth0"}, "config.multicast_if", "'eth0' is not an IPv4 address"),
        ({"multicast_if": "fe80::1"}, "config.multicast_if", "'fe80::1' is not an IPv4 address"),
        ({"if_addr": "::"}, "config.if_addr", "'::' is not an IPv4 address"),
        ({"if_addr": "127.1"}, "config.if_addr", "'127.1' is not an IPv4 address"),
        ({"if_addr": "10.0.0.1", "multicast_if": "10.0.0.2"}, "config.if_addr", "differs from config.multicast_if"),
        ({"broadcast_only": True}, "config.multicast_addr", "'233.252.1.32' is a multicast group"),
        (
            {"broadcast_only": True, "multicast_addr": "10.0.0.255", "if_addr": "10.0.0.1"},
            "config.if_addr",
            "'10.0.0.1' has no effect with config.broadcast_only",
        ),
        ({"port": 0}, "config.port", "0 is not a port"),
        ({"listen": 0.0}, "config.listen", "greater than 0"),
        ({"listen": float("inf")}, "config.listen", "is not a duration"),
        ({"listen": float("nan")}, "config.listen", "is not a duration"),
        ({"secret": ""}, "config.secret", "is empty"),
        ({"node_basename": "app"}, "config.node_basename", "is not an option of 'gossip'"),
    ],
)
def test_invalid_gossip_option_is_named_in_the_error(config: dict[str, object], option: str, text: str) -> None:
    with pytest.raises(OptionError) as error:
        channel(**config)
    assert error.value.option == option
    assert str(error.value).startswith(f"{option}: ")
    assert text in str(error.value)
