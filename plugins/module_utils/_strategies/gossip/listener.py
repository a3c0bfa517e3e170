# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates the network options of strategy ``gossip`` and opens its listening socket.

The socket is bound to the group or broadcast address, not to all addresses, so it receives only packets sent there. A
libcluster node on the same machine and port therefore keeps receiving its unicast packets, which reach only one of the
sockets that share a port.
"""

import errno
import ipaddress
import socket
import struct
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._model.errors import DiscoveryError, OptionError

_ANY_ADDRESS = "0.0.0.0"  # noqa: S104 - libcluster's value for the default interface
# From <linux/in.h> and <asm-generic/socket.h>; Python does not define these constants.
_IP_MULTICAST_ALL = 49
_SO_MEMINFO = 55
_MEMINFO = struct.Struct("=9I")
_MEMINFO_DROPS = 8


@dataclass(frozen=True)
class GossipChannel:
    """The multicast group or broadcast address, and the port, to which nodes send heartbeats.

    ``interface``: the IP address of the network interface on which to join the multicast group. It is None for the
    default interface and for broadcast.
    ``interface_option``: the name of the option that set the interface.
    """

    address: str
    port: int
    is_group: bool
    interface: str | None = None
    interface_option: str = "config.multicast_if"

    def __str__(self) -> str:
        if not self.is_group:
            return f"broadcast address {self.address}, port {self.port}"
        interface = f"interface {self.interface}" if self.interface else "default interface"
        return f"multicast group {self.address}, port {self.port}, {interface}"


def parse_gossip_address(config: Mapping[str, Any]) -> GossipChannel:
    """Validate the gossip options and return the address, port and interface to listen on.

    :raises OptionError: an address is not IPv4 or of the wrong kind, or options contradict each other.
    """
    address = _parse_ipv4_option(config, "multicast_addr")
    interfaces = {
        option: _parse_ipv4_option(config, option)
        for option in ("multicast_if", "if_addr")
        if config[option] not in (None, _ANY_ADDRESS)
    }
    if config["broadcast_only"]:
        _validate_broadcast_options(address, interfaces)
        return GossipChannel(address, config["port"], is_group=False)
    if not ipaddress.IPv4Address(address).is_multicast:
        raise OptionError(
            "config.multicast_addr",
            f"{address!r} is not a multicast group (224.0.0.0 to 239.255.255.255); for a broadcast address set"
            " config.broadcast_only",
        )
    if len(set(interfaces.values())) > 1:
        raise OptionError(
            "config.if_addr", f"{interfaces['if_addr']!r} differs from config.multicast_if; set only one of them"
        )
    for option, interface in interfaces.items():
        return GossipChannel(address, config["port"], True, interface, f"config.{option}")
    return GossipChannel(address, config["port"], True)


def open_socket(channel: GossipChannel) -> socket.socket:
    """Open a non-blocking UDP socket that receives heartbeats on the configured multicast or broadcast address.

    :raises OptionError: this machine cannot listen on an address.
    :raises DiscoveryError: the system refused to open or bind the socket.
    """
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    try:
        sock.setblocking(False)
        _enable_port_reuse(sock)
        _ignore_other_multicast_groups(sock)
        _bind_socket(sock, channel)
        if channel.is_group:
            _join_multicast_group(sock, channel)
    except BaseException:
        sock.close()
        raise
    return sock


def dropped_packets(sock: socket.socket) -> int:
    """Return how many packets the kernel dropped on this socket because its buffer was full; 0 if unknown."""
    if not _is_linux():
        return 0
    try:
        info = sock.getsockopt(socket.SOL_SOCKET, _SO_MEMINFO, _MEMINFO.size)
    except OSError:
        return 0
    return int(_MEMINFO.unpack(info)[_MEMINFO_DROPS]) if len(info) == _MEMINFO.size else 0


def _parse_ipv4_option(config: Mapping[str, Any], option: str) -> str:
    try:
        return str(ipaddress.IPv4Address(config[option]))
    except ValueError:
        raise OptionError(
            f"config.{option}", f"{config[option]!r} is not an IPv4 address, and libcluster's gossip supports only IPv4"
        ) from None


def _validate_broadcast_options(address: str, interfaces: Mapping[str, str]) -> None:
    if ipaddress.IPv4Address(address).is_multicast:
        raise OptionError(
            "config.multicast_addr",
            f"{address!r} is a multicast group, which does not work with config.broadcast_only: use the broadcast "
            "address, such as 255.255.255.255, or leave out config.broadcast_only",
        )
    for option, interface in interfaces.items():
        raise OptionError(
            f"config.{option}",
            f"{interface!r} has no effect with config.broadcast_only: remove it, and set the broadcast address of"
            " that network in config.multicast_addr",
        )


def _is_linux() -> bool:
    return sys.platform.startswith("linux")


def _enable_port_reuse(sock: socket.socket) -> None:
    """Let the socket share its port with libcluster nodes, using the same socket options as libcluster.

    On Linux SO_REUSEADDR is enough. The BSDs and macOS also need SO_REUSEPORT, which libcluster sets using the BSD
    option number. That number has no effect on Linux.
    """
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    if not _is_linux():
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)


def _ignore_other_multicast_groups(sock: socket.socket) -> None:
    """Restrict the socket to the multicast groups that it joins itself.

    By default, Linux delivers a group's packets from every interface on which any program has joined the group, as soon
    as the socket is bound.
    """
    if _is_linux():
        sock.setsockopt(socket.IPPROTO_IP, _IP_MULTICAST_ALL, 0)


def _bind_socket(sock: socket.socket, channel: GossipChannel) -> None:
    try:
        sock.bind((channel.address, channel.port))
    except OSError as error:
        if error.errno == errno.EADDRNOTAVAIL and not channel.is_group:
            raise _not_broadcast_address_error(channel) from error
        advice = {
            errno.EADDRINUSE: ": another program uses the port and does not share it (SO_REUSEADDR)",
            errno.EACCES: ": ports below 1024 may require root",
        }.get(error.errno or 0, "")
        raise DiscoveryError(f"config.port: cannot listen on {channel}: {error.strerror}{advice}") from error
    if not channel.is_group and not _is_broadcast(channel):
        raise _not_broadcast_address_error(channel)


def _not_broadcast_address_error(channel: GossipChannel) -> OptionError:
    return OptionError(
        "config.multicast_addr",
        f"{channel.address!r} is not the broadcast address of any network that this machine is in",
    )


def _is_broadcast(channel: GossipChannel) -> bool:
    """Return True if the channel's address is a broadcast address, or if that cannot be checked.

    Only Linux allows the check: it refuses to connect a socket to a broadcast address unless SO_BROADCAST is set.
    """
    if not _is_linux():
        return True
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.connect((channel.address, channel.port))
        except PermissionError:
            return True
        except OSError:
            return False
    return False


def _join_multicast_group(sock: socket.socket, channel: GossipChannel) -> None:
    group, interface = (socket.inet_aton(address) for address in (channel.address, channel.interface or _ANY_ADDRESS))
    try:
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, group + interface)
    except OSError as error:
        if error.errno not in (errno.ENODEV, errno.EADDRNOTAVAIL):
            raise DiscoveryError(f"{channel.interface_option}: cannot join {channel}: {error.strerror}") from error
        if channel.interface:
            problem = f"{channel.interface!r} is not the address of an interface of this machine"
        else:
            problem = f"the system has no route to {channel.address}: set this option to the address of an interface"
        raise OptionError(channel.interface_option, problem) from error
