# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the reconciler against RabbitMQ test nodes."""

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.beam import COOKIE
from tests.harness.erlang.clusters import run_once, with_warnings
from tests.harness.erlang.rabbitmq import Rabbit
from tests.harness.rolling import maintain_once
from tests.harness.waiting import wait_until

AT_ONCE = {"absent_for": 0, "confirmation_interval": 0.1}
LIVE = {**AT_ONCE, "prune_live": True, "drain": True}


def params(nodes: Sequence[Rabbit], **options: Any) -> dict[str, Any]:
    """Return the module's parameters for a static list of these nodes."""
    return {
        "topology": "mq",
        "strategy": "static",
        "config": {"nodes": [{"name": node.name, "address": node.address} for node in nodes]},
        "driver": "rabbitmq",
        "policy": AT_ONCE,
        **options,
        "driver_config": {"cookie": COOKIE, "port": nodes[0].port, **options.get("driver_config", {})},
    }


def heal(nodes: Sequence[Rabbit], memory: Path, *, check: bool = False, **options: Any) -> dict[str, Any]:
    """Run the reconciler once with ``memory`` as the state directory, and return the result."""
    topology = parse_topology(params(nodes, **options))
    return with_warnings(converge(topology, check, 5, state=open_state(topology, str(memory))))


def refusals(result: dict[str, Any]) -> dict[str, str]:
    return {refused["node"]: refused["reason"] for refused in result["refused"]}


def assert_stays(old: Rabbit, listed: Sequence[Rabbit], memory: Path, cause: str, **options: Any) -> str:
    """Check that a run keeps the unlisted member for this cause, as check mode predicts, and return the warnings."""
    for check in (True, False):
        result = heal(listed, memory, check=check, policy={**LIVE, "max_prune": 5}, **options)
        assert (result["changed"], refusals(result).get(old.name)) == (False, "min_tolerance"), result["warnings"]
        assert (result["verdict"], cause in text_of(result)) == ("not_whole", True), result["warnings"]
    assert "grow: true" not in text_of(result)
    return text_of(result)


def wait_for_stop_answer(nodes: Sequence[Rabbit], node: Rabbit, *reasons: str) -> str:
    """Wait until exactly these reasons keep the node from stopping, and return their details."""
    answers = []

    def has_reasons() -> bool:
        answers.append(run_once(parse_topology(params(nodes)), inspects=True)["ok_to_stop"][node.name])
        return tuple(one["reason"] for one in answers[-1]["reasons"]) == reasons

    try:
        wait_until(has_reasons, 60, f"the reasons {reasons}")
    except AssertionError as error:
        raise AssertionError(f"{error}: {answers[-1]}") from None
    return " ".join(one["detail"] for one in answers[-1]["reasons"])


def maintain(nodes: Sequence[Rabbit], node: Rabbit, memory: Path, is_present: bool, wait: float = 60) -> dict[str, Any]:
    return maintain_once(parse_topology(params(nodes)), memory, MaintenanceRequest(node.address, is_present, wait))


def text_of(result: dict[str, Any]) -> str:
    return " ".join(result["warnings"])


def eval_from_guide(node: Rabbit, function: str, **placeholders: str) -> None:
    """Evaluate the guide's ``rabbitmqctl eval`` command that calls a function, and repeat it during an election."""
    (command,) = [block.text for block in guide("rabbitmq_runbook") if function in block]
    (expression,) = [" ".join(found.split()) for found in re.findall(r"eval '([^']*)'", command) if function in found]
    for placeholder, value in placeholders.items():
        expression = expression.replace(placeholder, value)
    wait_until(lambda: not re.search("nodedown|noproc|unavailable|timeout", node.eval(expression, 100)), 60, function)
