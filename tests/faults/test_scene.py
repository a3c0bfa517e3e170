# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fault table itself: it counts a lost link, and the guide quotes it correctly."""

import re

import pytest

from tests.faults.scene import Row, five_node_mesh
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until


def test_fault_harness_detects_a_cut_link_between_healthy_nodes() -> None:
    rows: list[Row] = []
    with five_node_mesh(rows, "control", "static") as five:
        one, other, *_rest, gone = five.nodes

        def cut() -> None:
            with five.fault("a link between two healthy nodes is cut", broken=[gone], rounds=0):
                one.eval(f"erlang:disconnect_node('{other.name}')")
                wait_until(lambda: other.name in one.downs(), 30, "the link to be cut")

        with pytest.raises(AssertionError, match=other.name):
            cut()
    assert rows[0].before == 12
    assert rows[0].dropped > 0


def test_fault_table_in_the_guide_matches_the_expected_results() -> None:
    guide = (ROOT / "docs" / "docsite" / "rst" / "faults.rst").read_text()
    expected = (ROOT / "tests" / "faults" / "expected.csv").read_text().splitlines()
    without_last_column = re.findall(r"^   ((?:DNS|Kubernetes), .*), .*$", guide, re.MULTILINE)
    assert without_last_column
    rows = (line.rsplit(", ", 4) for line in expected)
    assert set(without_last_column) <= {f"{row[0]}, {row[2]}" for row in rows if row[1:2] == ["20"]}
