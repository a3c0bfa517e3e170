# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The clusters that a schedule in AWX heals, and the objects with which the role tries another project."""

import json
from contextlib import nullcontext
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.steps import run_step

INVENTORY = {"topology_strategy": "inventory", "topology_config": {"sources": ["hosts"], "node_basename": "a"}}


def dns(query):
    return {"topology_strategy": "dns", "topology_config": {"query": {"__ansible_unsafe": query}, "node_basename": "a"}}


def import_file(site, inventory, path, variables):
    source = site.add("inventory_sources", path, source_path=path, inventory=inventory)
    site.add("hosts", "chat", inventory_sources=[source["id"]], variables=json.dumps(variables))


def compare(site, path, variables, tried=None, branch=""):
    plan = site.run("plan")
    project = site.add("projects", "heal.trial-1 project", scm_url=site.options.project_url, scm_branch=branch)
    ids = {"project": project["id"], "inventory": site.add("inventories", "heal.trial-1")["id"]}
    import_file(site, ids["inventory"], path, variables)
    data = {"installed": plan["installed"], "earlier": plan["tried"], "tried": tried}
    return run_step("compare_healed", replace(site.session, ids=ids, is_trial=True), data)


@pytest.fixture
def site(site):
    site.configure(project_url="https://ci:secret@git.test/team/x.git")
    site.awx.one("projects")["scm_url"] = site.options.project_url
    return site


@pytest.mark.parametrize(
    ("path", "branch", "query", "is_refused"),
    [
        pytest.param("staging.cluster.yml", "", "staging.test", True, id="a copy for staging"),
        pytest.param("a.cluster.yml", "staging", "staging.test", True, id="a branch for staging"),
        pytest.param("moved.cluster.yml", "", "prod.test", False, id="a moved file"),
        pytest.param("a.cluster.yml", "", "staging.test", False, id="an edited file"),
    ],
)
def test_import_of_other_clusters_is_refused(site, path, branch, query, is_refused):
    import_file(site, site.ids["inventory"], "a.cluster.yml", dns("prod.test"))
    refusal = pytest.raises(PluginError, match=r"heals chat of a\.cluster\.yml of team/x, and")
    with refusal if is_refused else nullcontext():
        compare(site, path, dns(query), branch=branch)


def test_nodes_that_a_trial_found_are_kept_for_the_next_installation(site):
    import_file(site, site.ids["inventory"], "a.cluster.yml", INVENTORY)
    variables = compare(site, "a.cluster.yml", INVENTORY, {"chat": {"nodes": {"a@one": "one"}}})["variables"]
    site.template["extra_vars"] = json.dumps(variables)
    assert compare(site, "a.cluster.yml", INVENTORY)["variables"] == variables
    compare(site, "a.cluster.yml", INVENTORY, {"chat": {"nodes": {"a@one": "one", "a@two": "two"}}}, "next")
    with pytest.raises(PluginError, match=r"another schedule_name\. If .* also rename the topology chat "):
        compare(site, "a.cluster.yml", INVENTORY, {"chat": {"nodes": {"a@two": "two"}}}, "staging")


@pytest.mark.parametrize(
    "change",
    [
        *({"image": "image:2"}, {"project_url": "https://git.test/y"}, {"project_branch": "next"}),
        *({"inventories": ["b.cluster.yml"]}, {"has_trial": True}),
    ],
)
def test_only_a_trial_or_another_project_needs_objects_of_its_own(site, change):
    import_file(site, site.ids["inventory"], "a.cluster.yml", INVENTORY)
    site.configure(has_trial=False)
    assert site.run("plan")["trial"] is None
    site.configure(**change)
    assert site.run("plan")["trial"]["name"].startswith("heal.trial-")


def test_trial_copies_the_settings_and_secrets_that_the_installation_keeps(site):
    group = site.add("instance_groups", "near")["id"]
    site.awx.one("inventories")["instance_groups"] = [group]
    site.awx.one("projects")["credential"], site.awx.one("execution_environments")["credential"] = 71, 72
    vault = site.add("credentials", "heal vault", credential_type=site.awx.one("credential_types", name="Vault")["id"])
    trial = site.run("plan")["trial"]
    settings = [trial[key] for key in ("instance_groups", "project_credential", "image_credential", "found")]
    assert settings == [[str(group)], "71", "72", {}]
    site.configure(update_secrets=False)
    assert site.run("plan")["trial"]["found"] == {"vault_credential": str(vault["id"])}


def test_only_the_own_objects_of_trials_are_removed(site):
    project, template = site.add("projects", "heal.trial-1 project"), site.add_template("heal.trial-1")
    site.add("inventories", "heal.trial-0", pending_deletion=True)
    site.add("inventories", "heal.trial-2", description="theirs")
    assert site.run("find_trial_objects")["paths"] == [f"job_templates/{template['id']}/", f"projects/{project['id']}/"]
