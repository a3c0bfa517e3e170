# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of nodes_info converts back into the same discovery."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._results.discovery_data import (
    discovery_from_result,
    discovery_to_result,
)

ANSWERED = DnsAnswerMetadata("app.test A", "10.0.0.53:53", 12.5, 30.0)
NODES = [Node("a@h"), Node("b@h", "10.0.0.1", "terminating", {"zone": "x"})]


@pytest.mark.parametrize(
    "discovery",
    [
        Discovery.complete([]),
        Discovery.complete(NODES),
        Discovery.complete(NODES, authoritative=False),
        replace(Discovery.complete(NODES), still_running=frozenset({"c@h", "d@h"})),
        Discovery.partial(NODES, ["a page is missing"]),
        Discovery.failed(["time-out"]),
        replace(Discovery.complete(NODES), answers=(ANSWERED, ANSWERED._replace(ttl=0.0, from_source=True))),
        replace(Discovery.partial(NODES, ["one"]), still_running=frozenset({"c@h", "b@h"}), notes=("large",)),
    ],
)
def test_discovery_survives_conversion_to_a_result_and_back(discovery: Discovery) -> None:
    assert discovery_from_result(discovery_to_result(discovery), discovery.authoritative) == discovery


def test_partial_discovery_result_without_reasons_is_rejected() -> None:
    with pytest.raises(ValueError, match="at least one reason"):
        discovery_from_result({"nodes": [], "status": "partial"})


def test_discovery_result_omits_empty_optional_keys() -> None:
    assert set(discovery_to_result(Discovery.complete(NODES))) == {"nodes", "status", "reasons"}


def test_still_running_nodes_are_sorted_in_the_result() -> None:
    listing = discovery_to_result(replace(Discovery.complete([]), still_running=frozenset("cab")))
    assert listing["still_running"] == ["a", "b", "c"]


@pytest.mark.parametrize(
    "wrong",
    [
        {"answers": "app.test A"},
        {"answers": ["app.test A"]},
        {"answers": [{"question": "app.test A"}]},
        {"answers": [{**ANSWERED._asdict(), "ttl": "30"}]},
        {"answers": [{**ANSWERED._asdict(), "ttl": True}]},
        {"answers": [{**ANSWERED._asdict(), "ttl": -1}]},
        {"answers": [{**ANSWERED._asdict(), "asked": float("nan")}]},
        {"answers": [{**ANSWERED._asdict(), "server": None}]},
        {"answers": [{**ANSWERED._asdict(), "from_source": "no"}]},
        {"answers": [ANSWERED._asdict()] * 10001},
        {"still_running": {"a@h": True}},
        {"still_running": "a@h"},
        {"still_running": [""]},
        {"notes": [7]},
    ],
)
def test_discovery_result_with_malformed_optional_keys_is_rejected(wrong: dict[str, object]) -> None:
    with pytest.raises(ValueError, match="|".join(("answer", *wrong))):
        discovery_from_result({"nodes": [], "status": "complete", **wrong})
