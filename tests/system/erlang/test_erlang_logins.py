# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A join is held while a member completes no new connection, but not while only the controller is shut out."""

from contextlib import ExitStack
from functools import cache

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common import polling
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import path_watch

from tests.harness.certificates import CertificateAuthority
from tests.harness.erlang.beam import COOKIE, beams, join, wait_whole
from tests.harness.erlang.clusters import connect_from_own_address, heal, looping, lost_links, topology
from tests.harness.erlang.tls import NodeTls
from tests.harness.firewall import dropping
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

ACCEPTOR = "hd([P || P <- processes(), {_, {_, accept_loop, _}} <- [process_info(P, initial_call)]])"
FAULTS = {
    "acceptor": (f"erlang:suspend_process({ACCEPTOR})", f"erlang:resume_process({ACCEPTOR})"),
    "cookie": ("erlang:set_cookie(changed)", f"erlang:set_cookie('{COOKIE}')"),
}
"""The code that causes each fault, and the code that ends it."""
QUICK = {"driver_config": {"timeout": 2}}


@pytest.fixture(autouse=True)
def short_wait_for_links(monkeypatch):
    monkeypatch.setattr(polling, "UNCHANGED_TIMEOUT", 1.0)


def assert_held(result, new, members, faulty):
    assert [(one["node"], one["reason"]) for one in result["refused"]] == [(new.name, "no_path")]
    assert f"Restart {faulty.name}" in str(result["refusal_causes"])
    assert (new.ups(), lost_links(members)) == ([], {})


@pytest.mark.parametrize("fault", FAULTS)
def test_join_is_held_until_the_member_is_restarted(fault):
    with beams(4) as nodes:
        faulty, *_others, new = nodes
        join(nodes[:3])
        faulty.eval(FAULTS[fault][0])
        assert_held(heal(nodes, **QUICK), new, nodes[:3], faulty)
        faulty.restart()
        faulty.wait_ready()
        assert heal(nodes)["verdict"] == "whole"


@pytest.mark.parametrize("fault", FAULTS)
def test_loop_holds_the_join_although_its_own_connection_to_the_member_works(fault, monkeypatch):
    monkeypatch.setattr(path_watch, "_INTERVAL", 0.2)
    with beams(4) as nodes:
        *members, new = nodes
        join(members)
        new.kill()
        with looping(topology([node.name for node in nodes], new.port, **QUICK)) as events:
            wait_until(lambda: new.name in str(events), 60, "the first round")
            members[1].eval(FAULTS[fault][0])
            new.restart()
            new.wait_ready()
            wait_until(lambda: f"Restart {members[1].name}" in str(events), 60, "the refusal")
            assert new.ups() == []
            members[1].eval(FAULTS[fault][1])
            wait_whole(nodes)
        assert lost_links(nodes) == {}


@pytest.mark.isolated
@pytest.mark.parametrize("shut_out", ["member", "member and new node"])
def test_firewall_before_the_controller_holds_a_join_only_if_the_member_fails_too(shut_out):
    with beams(4) as nodes:
        member, *_others, new = nodes
        connect_from_own_address(nodes)
        join(nodes[:3])
        with dropping([("127.0.0.1", one.address) for one in ([member] if shut_out == "member" else [member, new])]):
            member.eval(FAULTS["cookie"][0])
            assert_held(heal(nodes, **QUICK), new, nodes[:3], member)
            member.eval(FAULTS["cookie"][1])
            assert [one["node"] for one in heal(nodes, **QUICK)["connected"]] == [new.name]
        wait_whole(nodes)
        assert lost_links(nodes) == {}


def test_loop_holds_a_join_over_tls_only_while_a_members_certificate_has_expired(tmp_path):
    authority = CertificateAuthority(tmp_path)
    tls = {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("driver"))}
    optfile = cache(NodeTls(authority))

    def replace_certificate(expired):
        issued = NodeTls(authority)(members[0].address, expired)
        issued.with_suffix(".pem").replace(optfile(members[0].address).with_suffix(".pem"))
        members[0].eval("gen_server:call(ssl_pem_cache_dist, {unconditionally_clear_pem_cache, self()})")

    with beams(3, tls=optfile) as nodes, ExitStack() as stack:
        *members, new = nodes
        join(members)
        new.kill()
        wanted = topology([node.name for node in nodes], new.port, driver_config={"tls": tls, "timeout": 20})
        events = stack.enter_context(looping(wanted))
        wait_until(lambda: new.name in str(events), 60, "the first round")
        replace_certificate(expired=True)
        new.restart()
        new.wait_ready()
        wait_until(lambda: f"Restart {members[0].name} with a valid certificate" in str(events), 60, "the refusal")
        replace_certificate(expired=False)
        wait_whole(nodes)
        assert lost_links(nodes) == {}
