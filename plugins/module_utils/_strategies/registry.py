# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The registry of discovery strategies, and the entry points that poll or watch a source.

A strategy is a module with ``OPTIONS`` and ``discover``, and with ``watch`` if its options set ``watchable``. It
imports third-party libraries inside its functions, so that only the chosen strategy needs them.
"""

from __future__ import annotations

from typing import Any, Callable, Mapping, Protocol

from .._model.errors import DiscoveryError
from .._model.names import is_basename_pattern
from .._model.nodes import Discovery
from .._model.options import Source, StrategyOptions
from . import command, dns, dns_srv, erlang_hosts, kubernetes_dns, kubernetes_dns_srv, local_epmd, rancher, static
from .common.basename_patterns import discover_with_pattern
from .gossip import strategy as gossip
from .inventory import strategy as inventory
from .kubernetes import strategy as kubernetes


class Strategy(Protocol):
    """The interface that the Python module of each discovery strategy must provide."""

    OPTIONS: StrategyOptions

    def discover(self, config: Mapping[str, Any], attempt: int) -> Discovery: ...


_STRATEGIES: Mapping[str, Strategy] = {
    "kubernetes": kubernetes,
    "dns": dns,
    "dns_srv": dns_srv,
    "kubernetes_dns": kubernetes_dns,
    "kubernetes_dns_srv": kubernetes_dns_srv,
    "static": static,
    "local_epmd": local_epmd,
    "erlang_hosts": erlang_hosts,
    "gossip": gossip,
    "rancher": rancher,
    "inventory": inventory,
    "command": command,
}
_WATCHES = {"kubernetes": kubernetes.watch}
NAMES = tuple(_STRATEGIES)


def get_declared_options(strategy: str) -> StrategyOptions:
    """Return the options and the capabilities of a strategy."""
    if strategy not in _STRATEGIES:
        raise ValueError(strategy)
    return _STRATEGIES[strategy].OPTIONS


def discover(source: Source, attempt: int = 0) -> Discovery:
    """Poll the source once. A source that cannot be read gives a failed discovery, never an empty one.

    :param attempt: the number of this poll within one reconciliation round, so that each poll can start with a
        different server.
    :raises MissingLibraryError: this Python lacks a library that the strategy needs.
    :raises OptionError: an option turns out to be wrong only when it is used.
    """
    strategy = _STRATEGIES[source.strategy]
    try:
        if is_basename_pattern(source.config.get("node_basename")):
            return discover_with_pattern(source.config, lambda config: strategy.discover(config, attempt))
        return strategy.discover(source.config, attempt)
    except DiscoveryError as error:
        return Discovery.failed([str(error)], source.authoritative)


async def watch(source: Source, changed: Callable[[], None], on_message: Callable[[str], None]) -> None:
    """Watch the source until cancelled, and report each change. The caller then polls the source for its nodes.

    Both callbacks run in the event loop's thread and must not block.

    :param changed: called soon after each change, and whenever a change may have been missed, such as when the watch
        starts. One call may therefore stand for several changes.
    :param on_message: called with a message for the user when the watch fails, and when it recovers.
    :raises OptionError: an option turns out to be wrong.
    :raises MissingLibraryError: this Python lacks a library that the strategy needs.
    """
    await _WATCHES[source.strategy](source.config, changed, on_message)
