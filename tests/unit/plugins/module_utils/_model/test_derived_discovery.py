# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A discovery that is derived from another never has a better status."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.host_templates import ADDRESS_FIELDS
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common import (
    basename_patterns,
    dns_node_hosts,
)

NODES = [Node("app@127.0.0.1", "127.0.0.1")]
COMPLETE, PARTIAL, FAILED = Discovery.complete(NODES), Discovery.partial(NODES, ["no AAAA"]), Discovery.failed(["down"])
STEPS = {
    "nodes": lambda found: found.derive([Node("app@other")]),
    "node_host": lambda found: dns_node_hosts.apply_node_host(
        ADDRESS_FIELDS, {"node_basename": "app", "node_host": "<dashed_ip>.example.test"}, found
    ),
    "pattern": lambda found: basename_patterns.discover_with_pattern(
        {"node_basename": "app*", "epmd_port": 4369}, lambda _config: found
    ),
}


@pytest.mark.parametrize("step", STEPS)
@pytest.mark.parametrize("found", [COMPLETE, PARTIAL, FAILED], ids=lambda one: one.status)
def test_status_and_problems_are_kept(found, step):
    derived = STEPS[step](found)
    assert (derived.status, derived.problems, len(derived.nodes)) == (found.status, found.problems, len(found.nodes))


@pytest.mark.parametrize(("found", "status"), [(COMPLETE, "partial"), (PARTIAL, "partial"), (FAILED, "failed")])
def test_new_problem_can_only_lower_the_status(found, status):
    derived = found.derive(problems=["bad record"])
    assert (derived.status, derived.reasons) == (status, (*found.reasons, "bad record"))


@pytest.mark.parametrize("change", [{"status": "complete"}, {"authoritative": True}])
def test_status_and_authority_cannot_be_set(change):
    with pytest.raises(TypeError):
        PARTIAL.derive(**change)
