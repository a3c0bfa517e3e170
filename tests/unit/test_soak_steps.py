# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of make soak that need no servers: its steps, and the check of the stored lists."""

import pytest

from tests.soak.client import lists_problem
from tests.soak.steps import (
    INTERVENTIONS,
    RECOVER,
    SERVER_COUNTS,
    UNBALANCINGS,
    first_servers,
    format_steps,
    generate_steps,
    parse_steps,
)

SEEDS = range(30)


def test_same_random_seed_generates_the_same_soak_test_steps() -> None:
    assert generate_steps(1, 50, 5) == generate_steps(1, 50, 5) != generate_steps(2, 50, 5)


def test_soak_test_steps_survive_formatting_and_parsing() -> None:
    for seed in SEEDS:
        steps = generate_steps(seed, 50, 5, api=True, rebalances=True)
        assert parse_steps(format_steps(steps)) == steps
        assert (len(steps), steps[-1].fault) == (50, RECOVER)


def test_default_soak_test_seeds_cover_every_fault_type() -> None:
    assert {step.fault for seed in range(1, 9) for step in generate_steps(seed, 25, 4)} == SERVER_COUNTS.keys()


def test_default_soak_test_seeds_cover_every_unbalancing() -> None:
    steps = [step for seed in (2, 4, 6, 8) for step in generate_steps(seed, 25, 6, 6, rebalances=True)]
    assert {step.unbalance for step in steps} == {"", *UNBALANCINGS}


def test_default_soak_test_seeds_cover_every_intervention_after_killed_and_finished_runs() -> None:
    steps = [step for seed in range(1, 9) for step in generate_steps(seed, 25, 5) if step.operator]
    assert len({(step.operator, bool(step.killed)) for step in steps}) == 2 * len(INTERVENTIONS)


@pytest.mark.parametrize("most_servers", [4, 5])
def test_seed_that_ci_runs_keeps_its_steps(most_servers: int) -> None:
    assert format_steps(generate_steps(32, 8, most_servers)) == (
        "isolate s1; recover killed=prune:0; cut s3 s2; recover twice; replace s1 s4 twice; recover twice; "
        "cut-controller s2; recover"
    )


def test_new_server_behind_a_firewall_reaches_some_listed_servers() -> None:
    firewalls = 0
    for seed in SEEDS:
        listed = set(first_servers(3))
        for step in generate_steps(seed, 100, 5):
            listed -= {step.arguments[0]} if step.fault in ("unlist", "replace", "replace-host") else set()
            assert set(step.unreachable) < listed
            listed |= {step.arguments[-1]} if step.fault in ("list", "replace", "replace-host") else set()
            firewalls += bool(step.unreachable)
    assert firewalls > len(SEEDS)


def test_generated_soak_test_faults_never_destroy_quorum_permanently() -> None:
    for seed in SEEDS:
        listed, destroyed = set(first_servers(3)), 0
        for fault, servers, *_controller in generate_steps(seed, 100, 5):
            destroyed = 0 if fault == RECOVER else destroyed + (fault in ("wipe", "replace", "replace-host"))
            listed -= {servers[0]} if fault in ("unlist", "replace", "replace-host") else set()
            listed |= {servers[-1]} if fault in ("list", "replace", "replace-host") else set()
            assert destroyed <= 1
            assert 3 <= len(listed) <= 5


@pytest.mark.parametrize(
    "text",
    [
        "explode s1",
        "kill",
        "kill s1 s2",
        "kill etcd",
        "source s1",
        "kill s1 killed=prune",
        "kill s1 unreachable=s2",
        "list s4 unreachable=all",
        "recover unbalance=huge",
        "recover operator=panic",
        "roll operator=undo",
    ],
)
def test_malformed_soak_test_step_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r"is not a step|float"):
        parse_steps(text)


@pytest.mark.parametrize(
    ("lists", "problem"),
    [
        ([["s1-1", "s2-2", "s1-3"]], ""),
        ([["s2-2", "s1-1"], ["s1-3"]], ""),
        ([["s1-3"], ["s1-1", "s1-0", "s2-2"]], ""),  # s1-0 timed out, and took effect later
        ([["s1-3"]], "2 acknowledged elements are lost, such as s1-1"),
        ([["s1-1", "s2-2", "s1-3"], ["s2-2"]], "the acknowledged element s2-2 is stored twice"),
        ([["s1-3", "s2-2", "s1-1"]], "the acknowledged element s1-1 is stored after s1-3, which was appended later"),
    ],
)
def test_stored_lists_are_compared_with_the_acknowledged_appends(lists: list[list[str]], problem: str) -> None:
    assert lists_problem(["s1-1", "s2-2", "s1-3"], lists) == problem
