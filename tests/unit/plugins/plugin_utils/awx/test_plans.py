# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role's comparison of its options with the objects in AWX."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.client import Login
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.operations import SURVEYS
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.options import find_problems, read_options

from tests.harness.awx.api import KUBERNETES, now
from tests.harness.awx.rules import check_survey
from tests.harness.http_service import status


def test_options_from_the_command_line_are_converted():
    given = {"name": 7, "state": "present", "trial": "no", "secrets": {"B": "x"}, "inventories": "a.cluster.yml, b"}
    given |= {"awx_validate_certs": "false", "awx_slices": "2", "awx_notify": [5], "awx_host": "awx.test/"}
    options = read_options({f"schedule_{name}": value for name, value in given.items()}.get)
    assert (options.name, options.has_trial, options.slices, options.cache) == ("7", False, 2, None)
    assert (options.inventories, options.notify) == (["a.cluster.yml", "b"], ["5"])
    assert (options.login.server, options.login.validate_certs) == ("https://awx.test", False)


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"interval": 90}, "schedule_interval: 90: AWX starts jobs in whole minutes"),
        ({"interval": 420}, "such as 360 or 480"),
        ({"interval": 172800}, "such as 86400"),
        ({"inventories": ["inventory"]}, "has no cluster file"),
        ({"playbook": "a/../../b.yml"}, "must be a relative path"),
        ({"inventories": ["hosts", "a.cluster.yml"], "slices": 2}, "schedule_awx_slices"),
        ({"secrets": ["ANSIBLE_VAULT_PASSWORD", "tower"]}, "schedule_secrets: tower: "),
        ({"operations": ["alert"]}, "must be a list of"),
        ({"approvers": ["alice"]}, "nothing to approve"),
        ({"rolling_credentials": ["key"]}, "needs rolling"),
        ({"alert_credential": "reader"}, "needs a notification template"),
        ({"state_namespace": "ops\n"}, "is not the name of a Kubernetes namespace"),
        ({"state_host": "https://kubernetes"}, "needs schedule_awx_state_namespace"),
    ],
)
def test_each_unusable_option_has_one_message(empty, options, problem):
    empty.configure(**options)
    (found,) = find_problems(empty.options)
    assert problem in found


@pytest.mark.parametrize(
    ("token", "fault", "cause"),
    [
        ("wrong", None, "authentication failed"),
        ("hush\nhush", None, "a character that is not allowed"),
        ("hush", status(200, b"<html>"), "not from the API of AWX"),
        ("hush", status(502), "HTTP Error 502"),
    ],
)
def test_failed_request_is_explained_without_the_token(empty, token, fault, cause):
    empty.configure(login=Login(empty.awx.url, token))
    empty.awx.fault = fault
    with pytest.raises(PluginError, match=cause) as caught:
        empty.run("plan")
    assert token not in str(caught.value)


def test_only_objects_that_differ_need_a_module(empty):
    plan = empty.run("plan")
    assert (plan["needs"]["organization"], plan["needs"]["inventory"], plan["cache"]) == (True, True, 300)
    empty.install()
    plan = empty.run("plan")
    assert not any(plan["needs"][part] for part in ("organization", "execution_environment", "inventory"))
    assert plan["cache"] == 120, "an existing schedule keeps its value"
    empty.configure(image="image:2", memory_path="/state", cache=0, galaxy_credentials=["Ansible Galaxy"])
    plan = empty.run("plan")
    assert all(plan["needs"][part] for part in ("organization", "execution_environment"))
    assert plan["cache"] == 0


def test_credential_type_has_the_name_that_earlier_releases_gave_it(empty):
    empty.configure(secrets=["WEB", "ANSIBLE_VAULT_PASSWORD", "chat"])
    assert empty.run("plan")["credential_type"]["name"] == "heal f0f76ca9"


def test_foreign_object_is_refused_only_if_the_role_needs_its_name(site):
    site.add_template("heal pause", description="theirs")
    assert site.run("plan")["obsolete_operations"] == []
    site.configure(operations=["pause"])
    with pytest.raises(PluginError, match="not created by this role: pause "):
        site.run("plan")


def test_notification_templates_that_a_user_attached_stay(site):
    old, listed, theirs = (site.add("notification_templates", name, description="")["id"] for name in "abc")
    site.template["notification_templates_error"] = [old, listed, theirs]
    site.configure(notify=["b"])
    assert site.run("plan")["notify"]["job_template"]["error"] == ["b", str(old), str(theirs)]

    site.template["extra_vars"] = json.dumps({"__schedule_awx_notify": ["a", "b"]})
    assert site.run("plan")["notify"]["job_template"]["error"] == ["b", str(theirs)]
    assert site.session.notices == ['detaching the notification template "a" from "heal".']

    site.configure(alert_credential="reader")
    with pytest.raises(PluginError, match='AWX has no credential "reader"'):
        site.run("plan")
    site.awx.add_own_credential("reader")
    assert site.run("plan")["notify"] == {"job_template": {"error": [str(theirs)]}, "alert": {"error": []}}


def test_credential_that_moves_to_the_rolling_template_is_reported(site):
    key = site.add("credentials", "key", description="", credential_type=1)["id"]
    site.template["credentials"] = [key]
    site.add_template("heal rolling", credentials=[key])
    site.configure(operations=["rolling", "status"], rolling_credentials=["key"])
    notify = site.run("plan")["notify"]
    (notice,) = site.session.notices
    assert notice.startswith('detaching the credential "key" from "heal", ')
    templates = site.run("plan_operations", notify=notify, copies=[])["templates"]
    assert [one["credentials"] for one in templates] == [["key"], []]


def test_alert_jobs_lose_the_ssh_key_and_keep_the_vault_password(site):
    key, other, vault = (
        site.awx.add_credential(*one)["id"] for one in (("key", "Machine"), ("k8s", KUBERNETES), ("vault", "Vault"))
    )
    site.awx.add("notification_templates", {"name": "people"})
    site.add_template("heal alert", credentials=[key, vault, site.awx.add_own_credential("reader")["id"]])
    site.ids |= {"alert_inventory": 1, "schedule": 1}
    for listed in ("key", "key++Machine+ssh++Ops"):
        shared = [listed, str(other), "vault"]
        site.configure(operations=["status"], credentials=shared, alert_credential="reader", notify=["people"])
        site.run("plan")
        (notice,) = site.session.notices
        assert notice == 'detaching the credential "key" from "heal alert", because alert jobs do not need it.'
        templates = site.run("plan_operations", notify={}, copies=[])["templates"]
        assert [one["credentials"] for one in templates] == [shared, ["vault", "reader"]]


def test_alert_jobs_keep_a_vault_password_that_has_the_name_of_the_ssh_key(site):
    for kind in ("Machine", "Vault"):
        site.awx.add_credential("prod", kind)
    site.ids |= {"alert_inventory": 1, "schedule": 1}
    key, vault = "prod++Machine+ssh++Ops", "prod++Vault+vault++Ops"
    site.configure(operations=[], credentials=[key, vault], alert_credential="reader", notify=["people"])
    (alert,) = site.run("plan_operations", notify={}, copies=[])["templates"]
    assert alert["credentials"] == [vault, "reader"]


def test_clear_holds_gets_the_variables_of_a_scheduled_job(site):
    site.configure(operations=["clear_holds"], survey=[{"variable": "stage", "default": "prod"}, {"variable": "x"}])
    (template,) = site.run("plan_operations", notify={}, copies=[])["templates"]
    assert (template["name"], template["playbook"]) == ("heal clear holds", "converge.yml")
    assert (template["variables"]["stage"], template["variables"]["converge_clear_holds"]) == ("prod", True)


def test_surveys_are_valid_and_override_no_option_of_rolling():
    for questions in SURVEYS.values():
        check_survey({"spec": questions})
    assert [one["variable"] for one in SURVEYS["rolling"] if "default" in one] == []


def test_copy_of_a_notification_template_is_replaced_after_an_edit(site):
    original = site.add("notification_templates", "mail", description="")
    site.configure(operations=["remove"], notify=["mail"])
    (missing,) = site.run("plan_copies")["missing"]
    copy = site.add("notification_templates", missing["name"], messages=missing["messages"])
    plan = site.run("plan_copies")
    assert (plan["current"], plan["outdated"], plan["missing"]) == ([["preview_removals", copy["id"]]], [], [])
    original["modified"] = now()
    plan = site.run("plan_copies")
    assert (plan["current"], len(plan["outdated"]), len(plan["missing"])) == ([], 1, 1)


def add_source(site, path, revision="new"):
    fields = {"inventory": site.ids["inventory"], "source_path": path, "status": "successful"}
    source = site.add("inventory_sources", path, **fields)
    update = {"inventory_source": source["id"], "status": "successful", "scm_revision": revision}
    site.awx.add("inventory_updates", update)
    return source


def test_sources_are_updated_if_they_are_behind_the_project(site):
    def updates(**changes):
        plan = site.run("plan_updates", **{"changed_paths": [], "is_outdated": False, **changes})
        return [one["name"][0] for one in plan["updates"]]

    site.configure(inventories=["a.cluster.yml", "b.cluster.yml"])
    add_source(site, "a.cluster.yml")
    add_source(site, "b.cluster.yml", revision="old")
    assert updates() == ["b"]
    assert updates(is_outdated=True) == ["a", "b", "a"]
    add_source(site, "c.cluster.yml")
    assert updates() == ["a", "b", "a"]
    site.check_mode = True
    assert updates() == []


def test_missing_vault_password_file_is_replaced_once_and_stays_replaced(site):
    source = add_source(site, "a.cluster.yml")
    assert "VAULT" not in json.dumps(site.run("plan_sources", cache=300))
    log = "[ERROR]: The vault password file /runner/.vault-password was not found\n"
    failed = {"update": site.awx.add("inventory_updates", {"status": "failed", "stdout": log}), "source": source}
    source["source_vars"] = json.dumps(site.run("explain_source_update", **failed)["environment"])
    site.configure(inventories=["a.cluster.yml", "new"])
    planned = site.run("plan_sources", cache=300)["sources"]
    assert ["ANSIBLE_VAULT_PASSWORD_FILE" in one["environment"] for one in planned] == [True, True]
    with pytest.raises(PluginError, match="could not read the topologies: .*was not found"):
        site.run("explain_source_update", **failed)


def test_duplicate_topology_is_found_on_a_later_page(site):
    one, two = (add_source(site, path) for path in ("a.cluster.yml", "b.cluster.yml"))
    for number in range(205):
        site.add("hosts", f"t{number}", inventory_sources=[one["id"], *[two["id"]] * (number == 203)])
    with pytest.raises(PluginError, match=r"'t203' is defined in two files, a.cluster.yml and b.cluster.yml\. Rename"):
        site.run("check_topologies", sources=[one, two])


def test_removal_is_refused_while_something_needs_the_objects(site):
    site.configure(is_present=False)
    theirs = site.add_template("theirs", description="")
    with pytest.raises(PluginError, match="is used by theirs"):
        site.run("plan")
    site.awx.remove("job_templates", theirs["id"])
    site.add_template("heal rolling")
    site.awx.queue("heal rolling")
    with pytest.raises(PluginError, match="has not ended"):
        site.run("plan")
    site.awx.one("jobs")["status"] = "failed"
    assert set(site.run("plan")["own"]) == {*site.ids, "rolling"}


def test_organization_stays_with_a_users_inventory(site):
    def inspect():
        return site.run("inspect_organization", organization=site.ids["organization"])

    assert inspect() == {"is_empty": False, "is_settled": False}
    site.check_mode = True
    assert inspect() == {"is_empty": True, "is_settled": True}
    site.check_mode = False
    site.awx.one("inventories")["description"] = "theirs"
    assert inspect() == {"is_empty": False, "is_settled": True}
