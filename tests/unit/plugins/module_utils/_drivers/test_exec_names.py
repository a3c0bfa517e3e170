# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.members import (
    describe_renamed_member,
    find_renamed_members,
    no_member_lists_any_desired_node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.exec.output import ListedNames

AB = frozenset("ab")


def listings(**names: str) -> dict[str, ListedNames]:
    return {observer: ListedNames(frozenset(listed)) for observer, listed in names.items()}


@pytest.mark.parametrize(
    ("found", "expected"),
    [
        (listings(a="xy", b="xy"), True),
        (listings(a="xy", b="xyb"), False),
        (listings(a="xy", b=""), False),
        (listings(a="x"), False),
    ],
)
def test_name_mismatch_is_detected_when_no_member_lists_a_discovered_node(
    found: dict[str, ListedNames], expected: bool
) -> None:
    assert no_member_lists_any_desired_node(found, AB) is expected


@pytest.mark.parametrize(
    ("found", "expected"),
    [
        (listings(a="abx", b="ax"), {"b": {"x"}}),
        (listings(a="abxy", b="axy"), {"b": {"x", "y"}}),
        (listings(a="ab", b="a"), {"b": set()}),
        # Systems whose members do not list themselves, and a member with an empty list
        (listings(a="bx", b="ax"), {}),
        (listings(a="ab", b=""), {}),
    ],
)
def test_member_that_does_not_list_itself_is_detected_as_renamed(
    found: dict[str, ListedNames], expected: dict[str, set[str]]
) -> None:
    assert find_renamed_members(found, AB) == expected


def test_down_peer_is_not_suggested_as_the_new_name_of_a_renamed_member() -> None:
    found = {**listings(a="abxy"), "b": ListedNames(frozenset("axy"), down=frozenset("y"))}
    assert find_renamed_members(found, AB) == {"b": {"x"}}


@pytest.mark.parametrize(("candidates", "own"), [("x", "x"), ("xy", None), ("", None)])
def test_real_name_of_a_renamed_member_is_reported_only_if_there_is_one_candidate(
    candidates: str, own: str | None
) -> None:
    assert describe_renamed_member(frozenset(candidates)).answers_as == own
