# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tested release series of RabbitMQ, and the check of any other series before a step."""

from collections.abc import Awaitable, Callable, Iterable

from ..._model.errors import UnreachableError
from ..._model.findings import Refusal
from ..._model.names import abbreviate_names
from ..._model.reasons import Reason
from . import generated_scripts as scripts
from .replies import RabbitNodeStatus

TESTED_SERIES = ("3.10", "3.12", "3.13", "4.0", "4.1", "4.2", "4.3")
FOR_JOINS = (scripts.REMOVE_REPLICAS, scripts.JOIN, scripts.ADD_REPLICAS)
FOR_REMOVALS = (scripts.HAND_ON, scripts.FORGET, scripts.ADD_REPLICAS)
FOR_MAINTENANCE = (scripts.DRAIN, scripts.REVIVE)


def find_untested(views: Iterable[RabbitNodeStatus]) -> dict[str, RabbitNodeStatus]:
    """Return a node for each version of an untested series."""
    return {view.version: view for view in views if view.release_series not in TESTED_SERIES}


def describe_untested(views: Iterable[RabbitNodeStatus]) -> str:
    versions = ", ".join(sorted(find_untested(views)))
    return versions and (
        f"a member runs RabbitMQ {versions}, and this driver is tested with {', '.join(TESTED_SERIES)}. Runs add and "
        "remove members and replicas, and only report other faults"
    )


class ReleaseCheck:
    """Checks once for each untested version that it has the functions of a step, so that no step fails halfway."""

    def __init__(self, find_missing: Callable[[RabbitNodeStatus, tuple[str, ...]], Awaitable[tuple[str, ...]]]) -> None:
        self._find_missing = find_missing
        self._missing: dict[tuple[str, tuple[str, ...]], tuple[str, ...]] = {}

    async def find_obstacle(self, views: Iterable[RabbitNodeStatus], needed: tuple[str, ...]) -> Refusal | None:
        for version, view in find_untested(views).items():
            if (version, needed) not in self._missing:
                try:
                    self._missing[version, needed] = await self._find_missing(view, needed)
                except UnreachableError as error:
                    return Refusal(f"RabbitMQ {version} could not be checked: {error.reason}", Reason.NO_ANSWER)
            if missing := self._missing[version, needed]:
                return Refusal(
                    f"RabbitMQ {version} lacks functions that this step needs: {abbreviate_names(missing)}. Upgrade "
                    "the collection, or make the change with RabbitMQ's own commands",
                    Reason.OTHER_VERSION,
                )
        return None
