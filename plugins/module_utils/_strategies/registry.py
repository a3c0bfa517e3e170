# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The registry of discovery strategies, and the entry points that poll or watch a source.

Ansible compiles each imported file of a collection in every run, so a strategy's code is imported only when a topology
uses it. Reading a lazily imported name runs its import, hence the lambdas.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from .._io.tasks import run_until_first_error
from .._io.threads import start_daemon_thread
from .._model.errors import DiscoveryError, options_under
from .._model.limits import check_node_count
from .._model.names import is_basename_pattern
from .._model.nodes import Discovery
from .._model.options import Option, Source, StrategyOptions
from . import options
from .gossip.options import GOSSIP
from .inventory.options import INVENTORY
from .kubernetes.options import KUBERNETES
lazy from . import command, dns, dns_srv, erlang_hosts, kubernetes_dns, kubernetes_dns_srv, local_epmd, rancher, static
lazy from .common.basename_patterns import discover_with_pattern
lazy from .common.union import unite
lazy from .gossip import strategy as gossip
lazy from .inventory import strategy as inventory
lazy from .kubernetes import api_source

type _Poll = Callable[[Mapping[str, Any], int], Discovery]

_STRATEGIES: Mapping[str, tuple[Callable[[], _Poll], StrategyOptions]] = {
    "kubernetes": (lambda: api_source.discover, KUBERNETES),
    "dns": (lambda: dns.discover, options.DNS),
    "dns_srv": (lambda: dns_srv.discover, options.DNS_SRV),
    "kubernetes_dns": (lambda: kubernetes_dns.discover, options.KUBERNETES_DNS),
    "kubernetes_dns_srv": (lambda: kubernetes_dns_srv.discover, options.KUBERNETES_DNS_SRV),
    "static": (lambda: static.discover, options.STATIC),
    "local_epmd": (lambda: local_epmd.discover, options.LOCAL_EPMD),
    "erlang_hosts": (lambda: erlang_hosts.discover, options.ERLANG_HOSTS),
    "gossip": (lambda: gossip.discover, GOSSIP),
    "rancher": (lambda: rancher.discover, options.RANCHER),
    "inventory": (lambda: inventory.discover, INVENTORY),
    "command": (lambda: command.discover, options.COMMAND),
}
_OPTIONS = {
    name: replace(own, options={**own.options, "allow_empty": Option("bool", False)})
    for name, (_load, own) in _STRATEGIES.items()
}
NAMES = tuple(_OPTIONS)


def get_declared_options(strategy: str) -> StrategyOptions:
    """Return the options and the capabilities of a strategy."""
    if strategy not in _OPTIONS:
        raise ValueError(strategy)
    return _OPTIONS[strategy]


def get_capabilities(source: Source) -> list[StrategyOptions]:
    """Return the declaration of the strategy of each of a topology's sources."""
    return [get_declared_options(one.strategy) for one in source.parts]


def has_cross_check(source: Source) -> bool:
    """Return True if any of a topology's sources has a second query for unlisted nodes that still run."""
    return any(get_declared_options(one.strategy).has_cross_check(one.config) for one in source.parts)


def import_strategy(strategy: str) -> _Poll:
    """Import a strategy's code, and return the function that polls a source."""
    load, _options = _STRATEGIES[strategy]
    return load()


def discover(source: Source, attempt: int = 0) -> Discovery:
    """Poll the sources once, concurrently. A source that cannot be read never counts as empty.

    :param attempt: the number of this poll within one reconciliation round, so that each poll can start with a
        different server.
    :raises MissingLibraryError: this Python lacks a library that the strategy needs.
    :raises OptionError: an option turns out to be wrong only when it is used.
    """
    if source.extra:
        polls = [start_daemon_thread(partial(discover, one, attempt)) for one in source.parts]
        return unite(source.parts, [one.result() for one in polls])
    with options_under(source.prefix):
        found = _poll_one_source(source, attempt)
    return found if _OPTIONS[source.strategy].may_be_written else found.derive(is_generated=True)


def _poll_one_source(source: Source, attempt: int) -> Discovery:
    poll = import_strategy(source.strategy)
    try:
        if is_basename_pattern(source.config.get("node_basename")):
            found = discover_with_pattern(source.config, lambda config: poll(config, attempt))
        else:
            found = poll(source.config, attempt)
        check_node_count(len(found.nodes))
        return found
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

    async def watch_one(one: Source) -> None:
        with options_under(one.prefix):
            await api_source.watch(one.config, changed, on_message)  # the only source that can be watched

    await run_until_first_error(watch_one(one) for one in source.parts if _OPTIONS[one.strategy].watchable)
