# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a topology of the inventory runs only where its state is."""

from itertools import product

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.place import Home, Target, choose_place

BOTH = (False, True)
HOMES = [Home("chat", *flags) for flags in product(BOTH, repeat=3)]
TARGETS = [Target(host, *flags) for host in ("chat", "web1") for flags in product(BOTH, repeat=6)]


@pytest.mark.parametrize("home", HOMES)
def test_work_is_done_on_the_topologys_host_or_in_its_stead_on_the_controller_or_not_at_all(home):
    for target in TARGETS:
        place = choose_place(target, home)
        if place.is_on_target:
            assert (target.host, home.has_host, place.refusal) == ("chat", True, "")
            assert home.becomes or not place.becomes
            assert place.is_local or not home.is_local
        elif not place.refusal:
            assert (home.is_local, home.becomes, target.is_async, place.is_in_process) == (True, False, False, True)


@pytest.mark.parametrize("home", [None, *HOMES])
def test_module_that_ansible_must_start_is_never_run_in_process(home):
    for target in TARGETS:
        place = choose_place(target, home)
        if place.is_on_target and place.is_in_process:
            assert (target.is_local, target.is_plain, target.is_async, place.becomes) == (True, True, False, False)


def test_topology_of_a_task_runs_where_ansible_runs_the_task():
    for target in TARGETS:
        place = choose_place(target, None)
        assert (place.is_on_target, place.becomes, place.refusal) == (True, target.becomes, "")
