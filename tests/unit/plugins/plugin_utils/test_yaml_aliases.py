# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that each reader of a cluster file refuses nested YAML aliases at once, and reads ordinary ones."""

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity.definitions import (
    read_definition,
    read_topologies,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.topologies import read_inventory_sources
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.misplaced_options import find_slips
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.raw_text import (
    is_cluster_file,
    parse_cluster_file,
    parse_inventory_text,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.vars_from import read_topology
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_objects import parse_topologies

from tests.harness.ansible.inventories import NESTED_ALIASES

pytestmark = pytest.mark.timeout(60)


@pytest.mark.parametrize("kind", NESTED_ALIASES)
def test_every_reader_refuses_nested_aliases(tmp_path, kind):
    text, file = NESTED_ALIASES[kind], tmp_path / "prod.yml"
    file.write_text(text)
    assert is_cluster_file(str(file))
    assert [one is None for one in (parse_inventory_text(text), read_topologies(str(file)))] == [True, True]
    for read in (
        lambda: read_inventory_sources([str(file)]),
        lambda: read_topology(DataLoader(), str(file), "chat"),
        lambda: parse_topologies({str(file): text}),
    ):
        with pytest.raises(PluginError, match=r"alias.*prod\.yml:\d+"):
            read()


def test_large_file_may_share_its_defaults_and_its_nodes():
    nodes = ", ".join(f"{{name: app@10.0.0.{number}, attributes: {{zone: a}}}}" for number in range(1, 101))
    text = f"x-base: &base {{strategy: static, config: {{nodes: [{nodes}]}}}}\n"
    text += "x-careful: &careful {<<: *base, policy: {prune: false}}\ntopologies:\n"
    text += "".join(f"  app{number}: {{<<: [*careful, *base], max_rounds: 2}}\n" for number in range(500))
    topologies = parse_inventory_text(text)["topologies"]
    assert (len(topologies), len(topologies["app499"]["config"]["nodes"])) == (500, 100)
    assert topologies["app499"]["policy"] == {"prune": False}


@pytest.mark.parametrize(
    ("value", "digest"),
    [
        ("!vault abc", "12df773a7173ae93"),
        ("!vault encrypted again", "12df773a7173ae93"),
        ("!unsafe [a]", "6e819bbed86724cc"),
        ("|\n        a\n", "1dfb5037cd7a3454"),
    ],
)
def test_digest_in_the_stored_state_stays_the_same(tmp_path, value, digest):
    file = tmp_path / "app.cluster.yml"
    file.write_text(f"topologies:\n  chat:\n    strategy: dns\n    config:\n      query: {value}", "utf-8-sig")
    assert read_definition(str(file), "chat").digest == digest


@pytest.mark.parametrize("entry", ["strategy: !!python/unicode dns", "config: !!python/dict {query: chat.test}"])
def test_file_with_a_tag_that_only_ansible_accepts_is_checked_for_lost_options(tmp_path, entry):
    file = tmp_path / "app.cluster.yml"
    file.write_text(f"topologies:\n  chat:\n    policy: {{prune: false}}\n    {entry}\n    policy: {{max_prune: 2}}\n")
    text, (data, root) = parse_cluster_file(DataLoader(), str(file))
    assert data == DataLoader().load_from_file(str(file))
    assert "policy: is also set on line 3" in find_slips(str(file), text, root)["chat"]
