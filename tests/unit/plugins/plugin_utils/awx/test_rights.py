# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role checks the AWX user's rights before it changes anything, and its advice works."""

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.client import Login


def log_in(site, *roles):
    site.configure(login=Login(site.awx.url, site.awx.add_member(*roles)))


def refusal(site):
    with pytest.raises(PluginError, match="Nothing was changed") as caught:
        site.run("plan")
    return str(caught.value)


@pytest.fixture
def team(empty):
    """An organization of the user's own, with the Galaxy credential that only a system administrator can see."""
    galaxy = empty.awx.one("credentials")
    empty.configure(galaxy_credentials=[galaxy["name"]])
    return empty.awx.add("organizations", {"name": "Team", "galaxy_credentials": [galaxy["id"]]})


def test_organization_admin_gets_the_whole_route_in_one_error(empty, team):
    log_in(empty, ("admin_role", team))
    empty.configure(secrets=["COOKIE"])
    text = refusal(empty)
    assert "Set this option to one of yours: Team. schedule_secrets: COOKIE: only a system administrator" in text
    assert "alaxy" not in text
    empty.configure(organization="Team", secrets=["ANSIBLE_VAULT_PASSWORD"])
    assert not empty.run("plan")["needs"]["organization"]


def test_member_needs_a_role_for_each_missing_object(empty, team):
    empty.configure(organization="Team")
    roles = [(f"{part}_admin_role", team) for part in ("project", "inventory", "execution_environment")]
    log_in(empty, *roles[:2])
    assert "Ask for the role Admin" in refusal(empty)
    log_in(empty, *roles)
    assert empty.run("plan")["needs"]["inventory"]


@pytest.mark.parametrize(
    "option", ["credentials", "rolling_credentials", "project_credential", "image_credential", "instance_group"]
)
def test_listed_object_must_be_visible_and_usable(empty, team, option):
    item = (
        empty.awx.add("instance_groups", {"name": "x"})
        if "group" in option
        else empty.awx.add_credential("x", "Machine")
    )
    empty.configure(organization="Team", **{option: ["x"] if option.endswith("s") else "x"})
    log_in(empty, ("admin_role", team))
    assert refusal(empty).startswith(f"schedule_awx_{option}: AWX has no ")
    log_in(empty, ("admin_role", team), ("read_role", item))
    assert "Ask for the role Use" in refusal(empty)
    log_in(empty, ("admin_role", team), ("use_role", item))
    assert empty.run("plan")["needs"]["inventory"]


def test_notification_template_of_another_organization_is_refused(empty, team):
    people = empty.awx.add("notification_templates", {"name": "people"})
    empty.configure(organization="Team", notify=["people"])
    log_in(empty, ("admin_role", team))
    assert 'no notification template "people"' in refusal(empty)
    people["organization"] = team["id"]
    assert empty.run("plan")["notify"]["job_template"]["error"] == ["people"]


def test_galaxy_credential_is_blamed_only_if_it_is_unusable(empty):
    empty.awx.add_credential("key", "Machine")
    for name in ("nobody", "key"):
        empty.configure(galaxy_credentials=["Ansible Galaxy", name])
        assert refusal(empty).startswith(f'schedule_awx_galaxy_credentials: AWX has no credential "{name}" of the type')
    empty.configure(galaxy_credentials=[])
    assert empty.run("plan")["needs"]["organization"]


def test_organization_admin_can_maintain_what_a_system_administrator_installed(site):
    key = site.awx.add_credential("key", "Machine")
    site.template["credentials"] = [key["id"]]
    site.configure(secrets=["COOKIE"], credentials=["key"])
    kind = site.add("credential_types", **site.run("plan")["credential_type"])
    log_in(site, ("admin_role", site.awx.one("organizations")), ("read_role", key))
    with pytest.raises(PluginError, match='may not use the credential "key"'):  # the trial's template needs it
        site.run("plan")
    site.configure(has_trial=False)
    assert not any(site.run("plan")["needs"].values())
    site.configure(is_present=False)
    assert site.run("find_obsolete_credentials")["types"] == []
    assert site.session.notices[0].startswith(f'the unused credential type "{kind["name"]}" stays')


@pytest.mark.parametrize(
    ("option", "groups", "differs"), [(None, None, False), ("a", ["a"], False), ("b", ["b"], True), ("", [], True)]
)
def test_instance_group_changes_only_if_the_option_names_another(site, option, groups, differs):
    first, _second = (site.awx.add("instance_groups", {"name": name})["id"] for name in "ab")
    site.awx.one("inventories").update(instance_groups=[first], prevent_instance_group_fallback=True)
    site.configure(instance_group=option)
    plan = site.run("plan")
    assert (plan["instance_groups"], plan["needs"]["inventory"]) == (groups, differs)
