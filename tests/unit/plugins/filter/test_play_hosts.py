# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the error that a playbook gives when it has no topologies to work on."""

from pathlib import Path

import pytest
from ansible import context
from ansible.utils.context_objects import CLIArgs
from ansible_collections.selfheal.cluster.plugins.filter.play_hosts import why_play_has_no_topologies


@pytest.fixture(autouse=True)
def _arguments(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(context, "CLIARGS", CLIArgs({"syntax": False}))


def test_inventory_with_topologies_gives_no_error(tmp_path: Path) -> None:
    assert why_play_has_no_topologies(["chat"], [str(tmp_path), "a,b"]) == ""
    assert why_play_has_no_topologies(["chat", "web"], [], "web", ["web", "other"]) == ""


def test_inventory_without_topologies_is_an_error(tmp_path: Path) -> None:
    missing = str(tmp_path / "missing.cluster.yml")
    assert "no topologies" in why_play_has_no_topologies([], [])
    assert f"{missing} does not exist" in why_play_has_no_topologies([], [missing, "chat,"])


def test_missing_inventory_is_an_error_even_if_others_have_topologies(tmp_path: Path) -> None:
    one, two = (str(tmp_path / name) for name in ("one", "two"))
    assert why_play_has_no_topologies(["chat"], [one, two]) == f"The inventory {one}, {two} do not exist."


def test_ansible_limit_option_that_excludes_all_topologies_is_an_error() -> None:
    assert (
        why_play_has_no_topologies(["chat"], [], "web", ["web"])
        == "The inventory has no topologies inside --limit web. It has chat."
    )


def test_syntax_check_needs_no_inventory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(context, "CLIARGS", CLIArgs({"syntax": True}))
    assert why_play_has_no_topologies([], ["missing"]) == ""


@pytest.mark.parametrize("reader", ["", "auto", "ansible.builtin.auto", "selfheal.cluster.nodes"])
def test_enable_plugins_is_named_if_it_excludes_cluster_files(monkeypatch: pytest.MonkeyPatch, reader: str) -> None:
    monkeypatch.setenv("ANSIBLE_INVENTORY_ENABLED", f"ini,yaml,{reader or 'script'}")
    assert ("enable_plugins" in why_play_has_no_topologies([], [])) == (not reader)
