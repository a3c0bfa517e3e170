# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the release tarball: its contents, and its playbooks once installed."""

import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import Ansible, copy_checkout
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import Beam, beams, is_whole, static_mesh
from tests.harness.paths import ROOT
from tests.harness.pipes import pipe
from tests.suites.needs import advice

RUNTIME = {"extensions", "meta", "playbooks", "plugins", "roles"}
DOCUMENTATION = {
    "CHANGELOG.md",
    "CODE_OF_CONDUCT.md",
    "CONTRIBUTING.md",
    "COPYING",
    "LICENSES",
    "README.md",
    "REUSE.toml",
    "SECURITY.md",
    "docs",
}
GENERATED = {"FILES.json", "MANIFEST.json", "changelogs"}


@pytest.fixture(scope="module")
def tarball() -> Path:
    assert (ROOT / ".venv/nox").exists(), advice(["nox"])
    subprocess.run([".venv/nox/bin/nox", "--session", "build"], cwd=ROOT, check=True)
    (built,) = ROOT.glob(".build/release/*.tar.gz")
    return built


@pytest.fixture(scope="module")
def files(tarball: Path) -> set[str]:
    with tarfile.open(tarball) as archive:
        return {member.name for member in archive if not member.isdir()}


@pytest.fixture
def installed(tarball: Path, tmp_path: Path) -> Ansible:
    """An Ansible that finds the collection only in the directory where the tarball was installed."""
    place = tmp_path / "collections"
    ansible = Ansible(tmp_path, ANSIBLE_COLLECTIONS_PATH=str(place))
    ansible.run("ansible-galaxy", "collection", "install", str(tarball), "-p", str(place), "--offline").ok()
    return ansible


@pytest.fixture
def nodes() -> Iterator[list[Beam]]:
    with beams(3, basename="chat") as alone:
        yield alone


def tracked() -> set[str]:
    listed = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    return set(subprocess.run(listed, cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines())


def test_tarball_has_all_runtime_and_doc_files_and_no_development_files(files: set[str]) -> None:
    assert {name.partition("/")[0] for name in files} == RUNTIME | DOCUMENTATION | GENERATED
    wanted = {
        name for name in tracked() if name.partition("/")[0] in RUNTIME | DOCUMENTATION and (ROOT / name).is_file()
    }
    assert {name for name in files if name.partition("/")[0] not in GENERATED} == wanted


def test_installing_a_checkout_omits_the_users_own_files(tmp_path):
    """The manual makes the installed files readable by all users."""
    checkout, place = tmp_path / "checkout", tmp_path / "collections"
    copy_checkout(checkout)
    own = (
        ".env .vault-password docs/examples/.env id_rsa cookie COOKIE SECRET pw password.txt ca.pem client.key config "
        "certs/a.key chat.cluster.yml external.cluster.yml redis.cluster.yml etcd.cluster.yml prod/hosts playbook.yml "
        "schedule.yml ansible.cfg inventory/hosts group_vars/all.yml docker/env venv/pyvenv.cfg env/pyvenv.cfg "
        "play/vars.yml plays/vars.yml playbooks-prod/vars.yml playbooks.yml roles.yml README.local.md"
    )
    for name in own.split():
        (checkout / name).parent.mkdir(exist_ok=True)
        (checkout / name).write_text("secret")

    ansible = Ansible(tmp_path, ANSIBLE_COLLECTIONS_PATH=str(place))
    ansible.run("ansible-galaxy", "collection", "install", str(checkout)).ok()

    installed = place / "ansible_collections/selfheal/cluster"
    assert {path.name for path in installed.iterdir()} == RUNTIME | DOCUMENTATION | GENERATED
    assert not list(installed.rglob(".*"))


def test_tarball_changelog_describes_this_release(tarball: Path, files: set[str]) -> None:
    version = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
    assert tarball.name == f"selfheal-cluster-{version}.tar.gz"
    assert not [name for name in files if name.startswith("changelogs/fragments/")]
    with tarfile.open(tarball) as archive:
        changes = yaml.safe_load(pipe(archive.extractfile("changelogs/changelog.yaml")))
        shown = pipe(archive.extractfile("CHANGELOG.md")).read().decode()
    assert changes["releases"][version]["changes"]
    assert f"v{version}".replace(".", r"\.").replace("-", r"\-") in shown


def test_installed_playbooks_run_by_their_collection_names(installed: Ansible, nodes: list[Beam]) -> None:
    inventory = write(installed.home, {"chat": static_mesh(nodes)})
    before = installed.playbook("selfheal.cluster.status", "-i", str(inventory)).ok()
    assert "chat: split: 1 of 3 connected" in before.text
    assert installed.playbook("selfheal.cluster.check", "-i", str(inventory)).code == 2
    installed.playbook("selfheal.cluster.converge", "-i", str(inventory)).ok()
    assert is_whole(nodes)
    again = installed.playbook("selfheal.cluster.converge", "-i", str(inventory)).ok()
    assert "changed=0" in again.stdout
    assert (
        "chat: whole: 3 of 3 connected" in installed.playbook("selfheal.cluster.status", "-i", str(inventory)).ok().text
    )
    installed.playbook("selfheal.cluster.check", "-i", str(inventory)).ok()


def test_installed_collection_verifies_and_has_docs(installed: Ansible) -> None:
    installed.run("ansible-galaxy", "collection", "verify", "selfheal.cluster", "--offline").ok()
    shown = installed.run("ansible-doc", "selfheal.cluster.membership").ok()
    assert "selfheal.cluster.membership" in shown.stdout
