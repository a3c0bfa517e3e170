# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watches of one source, one for each list that it reads."""

from __future__ import annotations

import random
from asyncio import sleep
from typing import Any, Callable, Coroutine, Mapping, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._io.threads import to_thread
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.auth import ApiConnection, connect
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.listing import ListRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.shared_watches import shared_watch
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.stream import Backoff
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.watch import (
    Callback,
    OnMessage,
    Troubles,
    Watch,
    until_one_fails,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import DiscoveryError


async def watch_lists(
    config: Mapping[str, Any],
    listings_of: Callable[[ApiConnection], Sequence[ListRequest]],
    changed: Callback,
    on_message: OnMessage,
) -> None:
    """Watch until cancelled. See ``_strategies.registry.watch`` for ``changed``, ``on_message`` and the exceptions."""
    troubles = Troubles(on_message)
    listings = await _listings(config, listings_of, troubles)
    await until_one_fails(_watch(config, one, changed, troubles) for one in listings)


def _watch(
    config: Mapping[str, Any], listing: ListRequest, changed: Callback, troubles: Troubles
) -> Coroutine[Any, Any, None]:
    follow = shared_watch(config, listing)
    if follow:
        return follow(changed, troubles)
    return Watch(config, listing, lambda _values: changed(), troubles).run()


async def _listings(
    config: Mapping[str, Any],
    listings_of: Callable[[ApiConnection], Sequence[ListRequest]],
    troubles: Troubles,
) -> Sequence[ListRequest]:
    what, backoff = "watch", Backoff(random.SystemRandom().random)
    while True:
        try:
            connection = await to_thread(lambda: connect(config))
            break
        except DiscoveryError as error:
            troubles.begins(what, error)
        await sleep(backoff.delay())
    troubles.ends(what)
    return listings_of(connection)
