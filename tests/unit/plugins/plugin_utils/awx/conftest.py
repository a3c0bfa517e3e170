# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The AWX double with a schedule's objects, on which the steps of the role ``schedule`` run without Ansible."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.client import AwxClient, Login
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.options import AwxOptions
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.session import Session
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.steps import run_step

from tests.harness.awx.api import awx


class Site:
    """``session`` is that of the last step."""

    def __init__(self, controller):
        self.awx, self.ids, self.check_mode = controller, {}, False
        self.options = AwxOptions(
            "heal",
            Login(controller.url, controller.token),
            "Ops",
            image="image:1",
            project_url="https://git.test/x",
            inventories=["a.cluster.yml"],
        )

    def configure(self, **options):
        self.options = replace(self.options, **options)

    def add(self, kind, name, **fields):
        """Add an object as the role would."""
        own = {"name": name, "description": self.options.mark, "organization": self.ids.get("organization")}
        return self.awx.add(kind, own | fields)

    def install(self):
        ids = self.ids
        ids["organization"] = self.add("organizations", "Ops")["id"]
        ids["execution_environment"] = self.add("execution_environments", "heal", image="image:1", pull="missing")["id"]
        ids["project"] = self.add("projects", "heal project", scm_revision="new", scm_update_cache_timeout=120)["id"]
        ids["inventory"] = self.add("inventories", "heal")["id"]
        self.template = self.add_template("heal")
        ids["job_template"] = self.template["id"]

    def add_template(self, name, **fields):
        return self.add("job_templates", name, project=self.ids["project"], **fields)

    def run(self, step, **data):
        self.session = Session(self.options, AwxClient(self.options.login), self.ids, self.check_mode)
        return run_step(step, self.session, data)


@pytest.fixture
def empty():
    with awx() as controller:
        yield Site(controller)


@pytest.fixture
def site(empty):
    empty.install()
    return empty
