# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role refuses an AWX schedule that cannot keep its state, unless the user asks for joins only."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.trial import TrialOutcome

WAYS = "schedule_awx_state_namespace .* schedule_memory_path .* memory: kubernetes://NAMESPACE"


def check_files(site, options, topology):
    site.configure(**options)
    source = site.add("inventory_sources", "a.cluster.yml")
    variables = json.dumps({f"topology_{key}": value for key, value in topology.items()})
    site.add("hosts", "chat", inventory_sources=[source["id"]], variables=variables)
    site.run("check_topologies", sources=[source])


def judge_stateless_trial(site):
    outcome = TrialOutcome([], ["chat", "web"], {}, {}, None, [], stateless=["chat"], clusters={})._asdict()
    job = site.awx.add("jobs", {"status": "successful", "artifacts": {"selfheal_cluster_trial": outcome}})
    site.run("judge_trial", template={"id": 1}, launch=job, state_host="")


@pytest.mark.parametrize(
    ("options", "topology", "problem"),
    [
        ({"has_trial": False}, {}, f"state of chat, .*{WAYS}.* schedule_awx_joins_only: true"),
        ({"has_trial": False, "state_namespace": "ops"}, {"memory": False}, "remove that option"),
        ({"joins_only": True}, {"on_event": "chat.yml"}, f"on_event of chat .* Remove the hook, .*{WAYS}"),
    ],
)
def test_cluster_file_without_a_state_is_refused(site, options, topology, problem):
    with pytest.raises(PluginError, match=problem):
        check_files(site, options, topology)


@pytest.mark.parametrize(
    ("options", "topology"),
    [
        ({"has_trial": False, "state_namespace": "ops"}, {}),
        ({"has_trial": False, "memory_path": "/state"}, {}),
        ({"has_trial": False}, {"memory": {"__ansible_unsafe": "kubernetes://ops"}}),
        ({"has_trial": False, "joins_only": True}, {"on_join": "balancer.yml"}),
        ({"joins_only": True}, {"on_event": "chat.yml", "memory": "kubernetes://ops"}),
        ({"has_trial": True}, {}),  # the trial sees group_vars too
    ],
)
def test_each_way_to_a_state_is_accepted(site, options, topology):
    check_files(site, options, topology)


def test_trial_whose_state_ends_with_the_job_is_refused_unless_the_jobs_only_join(site):
    with pytest.raises(PluginError, match=f"state of chat, .* No schedule was installed. Set {WAYS}"):
        judge_stateless_trial(site)
    site.configure(memory_path="/state")
    with pytest.raises(PluginError, match="Mount a persistent volume for /state "):
        judge_stateless_trial(site)
    site.configure(memory_path="", joins_only=True)
    judge_stateless_trial(site)


def test_joins_only_removes_nothing_and_has_no_template_that_needs_a_state(empty):
    assert "converge_policy_override" not in empty.options.job_variables
    empty.configure(joins_only=True, operations=["status", "remove"])
    empty.run("check_options")
    assert empty.options.job_variables["converge_policy_override"] == {"prune": False}
    empty.configure(operations=["status", "pause", "rolling", "clear_holds"])
    with pytest.raises(PluginError, match="operations: pause, rolling, clear_holds: cannot work"):
        empty.run("check_options")
    empty.configure(operations=[], state_namespace="ops")
    with pytest.raises(PluginError, match="these jobs have one"):
        empty.run("check_options")
