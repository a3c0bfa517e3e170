# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The risks of a stop that several drivers can see. No I/O."""

from collections.abc import Iterable, Iterator

from ..._model.addresses import canonical_ip
from ..._model.nodes import Node
from ..._model.readiness import StopRisk
from ..._model.reasons import Reason


def risk_of_running_copy(member: str) -> StopRisk:
    cause = f"{member} is sending a full copy of its data, for a backup or a new replica. This clears when that is done"
    return StopRisk.of(member, cause, Reason.CHANGING)


def find_pod_address_risk(node: Node, stored_hosts: Iterable[str], remedy: str) -> Iterator[StopRisk]:
    """Yield a risk if the cluster knows a member only by an IP address that ends with its pod."""
    address = canonical_ip(node.address)
    has_own_address = address and node.attributes.get("pod_name") and not node.attributes.get("host_network")
    if has_own_address and set(map(canonical_ip, stored_hosts)) == {address}:
        cause = f"{node.name} is stored under its pod's address, so it would not rejoin from a new pod. {remedy}"
        yield StopRisk.of(node.name, cause, Reason.CANNOT_RETURN)
