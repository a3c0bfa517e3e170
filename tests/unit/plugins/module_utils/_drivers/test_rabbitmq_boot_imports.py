# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of definitions keep a broker from stopping."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.boot_imports import find_import_risks

SAME, OTHER = {"policy cap": True}, {"policy cap": False}


@pytest.mark.parametrize(
    ("a", "b", "expected"),
    [
        (SAME, {}, {}),
        (OTHER, {}, {"a": True}),
        (OTHER, OTHER, {"a": True, "b": True}),
        pytest.param(OTHER, SAME, {}, id="a new file has reached only b"),
        ("timeout", OTHER, {"a": False, "b": True}),
    ],
)
def test_stop_is_doubted_if_the_next_start_overwrites_a_value_that_no_file_has(a, b, expected):
    found = {(one.member, one.loses): one.is_lasting for one in find_import_risks({"a": a, "b": b})}
    assert found == {(name, (f"definitions:{name}",)): is_lasting for name, is_lasting in expected.items()}
