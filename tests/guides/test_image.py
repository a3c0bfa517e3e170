# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the example images with ansible-builder and buildah, and runs ``converge`` from each on real nodes.

debootstrap and conda-forge make the base image, so that the test needs no registry.
"""

import os
import re
import shlex
import shutil
import ssl
import sys
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import copy_checkout
from tests.harness.apt import debian_mirror, debootstrap
from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.beam import BASENAME, COOKIE, beams, is_whole
from tests.harness.kubernetes.double import kube_api
from tests.harness.paths import ROOT
from tests.harness.processes import output_of
from tests.harness.python_image import PACKAGES, add_python

_RUN_READ_ONLY = """
mount --bind "$0" "$0" && mount -o remount,bind,ro "$0"
mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount -t tmpfs tmp "$0/tmp" && mount --bind "$1" "$0/mnt"
directory=$0 && shift && exec chroot --userspec=65532:65532 "$directory" env -i HOME=/tmp "$@"
"""


def _run(*command, **options):
    environment = {**os.environ, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    return output_of(command, env=environment, **options).strip()


@pytest.fixture(scope="module")
def base(tmp_path_factory):
    """A minimal Debian 13 with Python that trusts the certificates of this machine's package index."""
    root = tmp_path_factory.mktemp("base") / "root"
    _run(*debootstrap("trixie", root, debian_mirror() or "", f"--include={','.join(PACKAGES)}"))
    add_python(root, (ROOT / "docs/examples/image/small.Containerfile").read_text())
    # Like Debian's own images, it has no downloaded packages or lists.
    _run("chroot", root, "sh", "-c", "apt-get clean && rm -rf /var/lib/apt/lists/*")
    shutil.copyfile(ssl.get_default_verify_paths().cafile, root / "etc" / "index.crt")
    (root / "etc" / "pip.conf").write_text("[global]\ncert = /etc/index.crt\n")
    yield root
    shutil.rmtree(root)


class Image:
    """Builds an image in a copy of the checkout, and runs commands in it as a pod would."""

    def __init__(self, directory):
        self._checkout, self.storage, self._files = directory / "checkout", directory / "storage", directory / "files"
        copy_checkout(self._checkout)
        self.example = self._checkout / "docs" / "examples" / "image"
        self._buildah = ("buildah", "--storage-driver=vfs", f"--root={self.storage}", f"--runroot={self.storage}-run")
        self._files.mkdir(mode=0o755)
        (block,) = [one for one in guide("install") if "ansible-builder build" in one.text]
        _pip, package, _cd, self.documented_build = map(shlex.split, block.text.splitlines())
        _run(*package, cwd=self._checkout)

    def build(self, base, base_name, *arguments):
        buildah, name = self._buildah, arguments[arguments.index("--tag") + 1]
        container = _run(*buildah, "from", "scratch")
        _run(*buildah, "add", container, base, "/")
        _run(*buildah, "config", "--env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
        _run(*buildah, "commit", "--rm", container, base_name)
        _run(*buildah, "build", "--isolation=chroot", "--pull-never", *arguments, cwd=self.example)
        self.root = _run(*buildah, "mount", _run(*buildah, "from", "--pull-never", name))
        variables = "--format={{range .OCIv1.Config.Env}}{{.}} {{end}}"
        self._settings = _run(*buildah, "inspect", "--type=image", variables, name).split()
        print(_run(*buildah, "images"))

    def run(self, *command):
        return _run(
            "unshare", "--mount", "sh", "-ec", _RUN_READ_ONLY, self.root, self._files, *self._settings, *command
        )

    def assert_heals_a_cluster(self):
        with beams(3) as nodes, kube_api() as api:
            for index, node in enumerate(nodes):
                api.add_pod(f"app-{index}", node.address)
            shutil.copyfile(api.ca_cert, self._files / "ca.crt")
            config = {**api.auth, "ca_cert": "/mnt/ca.crt", "namespace": api.namespace}
            topology = {"strategy": "kubernetes", "config": {**config, "lookup": "pods", "node_basename": BASENAME}}
            topology["driver_config"] = {"cookie": COOKIE, "port": nodes[0].port}
            content = {"plugin": "selfheal.cluster.nodes", "topologies": {"app": topology}}
            (self._files / "app.cluster.yml").write_text(yaml.safe_dump(content))
            command = ("ansible-playbook", "-i", "/mnt/app.cluster.yml", "selfheal.cluster.converge")
            output = self.run(*command, "-e", "topology_duration=10")
            assert is_whole(nodes), output
        compiled = "import argparse, os, sys; print(*sys.version_info[:2], os.path.exists(argparse.__spec__.cached))"
        assert self.run("python3", "-c", compiled) == "3 15 True"


@pytest.fixture
def image(tmp_path):
    made = Image(tmp_path)
    yield made
    shutil.rmtree(made.storage, ignore_errors=True)


@pytest.mark.timeout(3600)
def test_image_is_built_and_heals_a_cluster(base, image):
    definition = yaml.safe_load((image.example / "execution-environment.yml").read_text())
    build = image.documented_build
    _run("ansible-builder", "create", *build[2:4], "--output-filename=Containerfile", cwd=image.example)
    image.build(base, definition["images"]["base_image"]["name"], *build[4:], "context")
    image.assert_heals_a_cluster()
    assert image.run("sh", "-c", "id -u; touch /runner/file 2>&1 | grep -c Read-only").split() == ["65532", "1"]
    assert image.run("sh", "-c", "command -v ssh") == "/usr/bin/ssh"
    _run("chroot", "--userspec=1000:1000", image.root, "getent", "passwd", "1000")  # the default user of a pod
    assert image.run("ansible-runner", "--version").startswith("2.4.")
    image.run("python3", "-c", "import cryptography, dns, jmespath, kubernetes, pymongo, pymysql, websockets")


@pytest.mark.timeout(3600)
def test_small_image_is_built_and_heals_a_cluster(base, image):
    definition = (image.example / "small.Containerfile").read_text()
    (command,) = re.findall(r"^# +podman build (.+)", definition, re.MULTILINE)
    image.build(base, re.findall(r"^FROM (\S+)", definition, re.MULTILINE)[0], *shlex.split(command))
    image.assert_heals_a_cluster()
    image.run("sh", "-ec", "for program in cat date grep head mkdir mv rm sleep; do command -v $program; done")
    before, after = (int(_run("du", "--bytes", "--summarize", root).split()[0]) // 10**6 for root in (base, image.root))
    print(f"The base has {before} MB, and the image {after} MB")
    assert after - before < 175
