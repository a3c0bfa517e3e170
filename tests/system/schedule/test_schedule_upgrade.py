# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the install page to a new version, and back."""

import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from threading import Event

import pytest
import yaml

from tests.harness.ansible.command import copy_checkout, copy_checkout_as
from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.paths import ROOT
from tests.harness.schedule.machine import ANSIBLE_PLAYBOOK
from tests.harness.schedule.role import scheduler, topology_of_nodes
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long

VERSION = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
OLD_VERSION = "0.1.0"
SHARED = "/var/lib/ansible/collections"  # the test's machine discards changes in /var, but not in /usr
ENVIRONMENT = {"PATH": f"{Path(sys.executable).parent}:/usr/bin:/usr/sbin", "LC_ALL": "C.UTF-8"}


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    return copy_checkout_as(OLD_VERSION, tmp_path_factory.mktemp("old") / "checkout")


def publish(form, directory):
    """Return the argument with which ansible-galaxy installs this checkout."""
    copy_checkout(directory)
    if form == "tarball":
        subprocess.run(["ansible-galaxy", "collection", "build"], cwd=directory, check=True)
        return f"{directory}/selfheal-cluster-{VERSION}.tar.gz"
    commit = "git init -qb main && git add -A && git -c user.name=test -c user.email=test@example.net commit -qm All"
    subprocess.run(commit, shell=True, cwd=directory, check=True)
    return f"git+file://{directory}"


@contextmanager
def running_schedule(host):
    """Start the cron job again whenever it has ended. Yield a function that waits for a new run, which must succeed."""
    runs, is_over = [], Event()

    def repeat():
        while not is_over.wait(1):
            run = host.start("/etc/selfheal/selfheal/run", environment=ENVIRONMENT)
            runs.append((run.communicate()[0], run.returncode))

    def wait_for_run():
        wanted = len(runs) + 2  # the first may have begun earlier
        wait_until(lambda: len(runs) >= wanted, 200, "a scheduled run")
        assert runs[-1][1] == 0, runs[-1][0]

    with ThreadPoolExecutor() as pool:
        repeating = pool.submit(repeat)
        try:
            yield wait_for_run
        finally:
            is_over.set()
            repeating.result()


class Site:
    """A host on which the old release has installed a schedule. The user has a copy of that release too.

    ``on_controller``, ``on_host``: the install page's commands that upgrade the two copies from ``source``.
    """

    def __init__(self, schedule, old, source, **options):
        self.host, self.home = schedule.host, schedule.file.parent
        self.on_controller, self.on_host = (
            re.sub(r"sudo |/opt/ansible/bin/", "", block.text)
            .replace("install .", f"install {source}")
            .replace("/usr/share/ansible", str(Path(SHARED).parent))
            for block in guide("install")[-2:]
        )
        options |= {
            "schedule_inventories": [str(schedule.file)],
            "schedule_ansible_playbook": ANSIBLE_PLAYBOOK,
            "schedule_collections_path": SHARED,
        }
        self.role = f"ansible-playbook selfheal.cluster.schedule -e '{json.dumps(options)}'"
        for collections in ("own", SHARED):
            self.run(f"ansible-galaxy collection install --force {old}", collections)
        self.run(self.role)

    def run(self, command, collections="own", succeeds=True):
        environment = {**ENVIRONMENT, "HOME": str(self.home), "ANSIBLE_COLLECTIONS_PATH": str(self.home / collections)}
        process = self.host.start("env", "-C", str(self.home), "sh", "-ec", command, environment=environment)
        output = process.communicate()[0]
        assert (process.returncode == 0) == succeeds, output
        return output


@pytest.mark.timeout(1200)
@pytest.mark.parametrize("form", ["tarball", "git"])
def test_upgrade_and_going_back_keep_the_schedule_and_its_state(old, form, tmp_path):
    source = publish(form, tmp_path / "new")
    with scheduler(tmp_path) as schedule, beams(2) as nodes:
        schedule.inventory(chat=topology_of_nodes(nodes, cookie_file=None, cookie=COOKIE))
        site = Site(schedule, old, source, schedule_backend="cron", schedule_cron_user="nobody")
        run, role, on_controller, on_host = site.run, site.role, site.on_controller, site.on_host
        playbook = f"ansible-playbook -i {schedule.file} selfheal.cluster"
        with running_schedule(schedule.host) as wait_for_run:
            wait_for_run()
            assert is_whole(nodes)
            run(on_controller)
            run(f"{playbook}.pause -e for=1h")
            nodes[0].eval(f"erlang:disconnect_node('{nodes[1].name}')")
            wait_for_run()
            assert not is_whole(nodes), "the old schedule obeys a pause of the new release"
            assert f"Version: {VERSION}; schedule of chat: {OLD_VERSION}\n" in run(f"{playbook}.status")
            run(f"umask 027\n{on_host}")  # the user's own copy is already the new release
            wait_for_run()
            run(role)
            wait_for_run()
            assert f"Version: {VERSION}\n" in run(f"{playbook}.status -v")
            assert not is_whole(nodes), "the pause still holds"
            run(f"{playbook}.pause -e for=0")
            wait_for_run()
            assert is_whole(nodes)

            run(f"{playbook}.pause -e for=1h")
            nodes[0].eval(f"erlang:disconnect_node('{nodes[1].name}')")
            run((on_controller + on_host).replace(source, str(old)))
            for collections in ("own", SHARED):
                assert f"selfheal.cluster {OLD_VERSION}" in run("ansible-galaxy collection list", collections)
            run(role)
            wait_for_run()
            assert "paused" in run(f"{playbook}.status")
            assert not is_whole(nodes), "the pause of the new release still holds"
            run(f"{playbook}.pause -e for=0")
            wait_for_run()
        assert is_whole(nodes)
