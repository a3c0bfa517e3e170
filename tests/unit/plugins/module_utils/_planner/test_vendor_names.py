# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Vendor names and advice belong to the drivers."""

import re
from pathlib import Path

import pytest

CORE = Path(__file__).parents[5] / "plugins" / "module_utils"
VENDORS = re.compile(r"etcd|rabbit|mnesia|khepri|ejabberd|redis|valkey|mongo|`global`", re.IGNORECASE)
TEXTS_OF_ERLANG = {CORE / "_model" / "messages" / name for name in ("erlang.py", "links.py")}
"""These hold no logic. They are below the drivers so that the renderer can import them."""


@pytest.mark.parametrize("package", ["_planner", "_rules", "_model"])
def test_core_packages_mention_no_specific_product(package: str) -> None:
    paths = set((CORE / package).rglob("*.py")) - TEXTS_OF_ERLANG
    found = {path: VENDORS.findall(path.read_text()) for path in paths}
    assert found
    assert {name: words for name, words in found.items() if words} == {}
