# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The number of failures that we promise for Patroni, checked by killing the worst members at once."""

import pytest

from tests.harness.patroni import QUICK, patroni_cluster
from tests.harness.shipped_programs import Shipped
from tests.harness.waiting import wait_until

SYNC, QUORUM = {"synchronous_mode": True}, {"synchronous_mode": "quorum"}
STRICT = {"synchronous_mode_strict": True}


@pytest.mark.parametrize(
    ("settings", "nofailover", "standbys", "promised"),
    [
        pytest.param({}, False, 0, 2, id="async"),
        pytest.param({}, True, 0, 1, id="nofailover"),
        pytest.param(SYNC, False, 1, 1, id="sync"),
        pytest.param({**SYNC, "synchronous_node_count": 2}, False, 2, 2, id="sync_two"),
        pytest.param({**SYNC, **STRICT}, False, 1, 1, id="strict"),
        pytest.param(QUORUM, False, 2, 1, id="quorum"),
        pytest.param({**QUORUM, "synchronous_node_count": 2}, False, 2, 2, id="quorum_two"),
    ],
)
def test_three_members_commit_after_the_promised_failures(tmp_path, settings, nofailover, standbys, promised):
    with patroni_cluster(tmp_path, 3, {**QUICK, **settings}) as members:
        primary = members[0]
        if nofailover:
            members[1].tag(nofailover=True)

        def list_standbys():
            return [name for name, role in primary.listed("role").items() if role.endswith("_standby")]

        def is_settled():
            waited_for = primary.sql("SELECT 1 FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')")
            is_whole = Shipped("patroni", members).check()["verdict"] == "whole"
            return len(list_standbys()) == len(waited_for) == standbys and is_whole

        wait_until(is_settled, 60, "the synchronous standbys")
        tolerance, heirs = Shipped("patroni", members).check()["table"]["tolerance"], list_standbys()
        worst = sorted(members, key=lambda one: (one is not primary, one.name not in heirs, "tags" in one.config))
        for member in worst[:tolerance]:  # the primary first, so that it cannot adapt to the other failures
            member.kill()
        primary.forget("leader")
        wait_until(lambda: any(one.leads() for one in worst[tolerance:]), 60, "a failover")
        next(one for one in worst[tolerance:] if one.leads()).sql("INSERT INTO numbers VALUES (1)")
        assert tolerance == promised
