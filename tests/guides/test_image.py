# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the example image with ansible-builder and buildah, and runs ``converge`` from it on real nodes.

debootstrap makes the base image, so that the test needs no registry.
"""

from __future__ import annotations

import os
import shlex
import shutil
import ssl
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.harness.ansible.command import copy_checkout
from tests.harness.apt import debian_mirror
from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.beam import COOKIE, beams, is_whole

_RUN_READ_ONLY = """
mount --bind "$0" "$0" && mount -o remount,bind,ro "$0"
mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount -t tmpfs tmp "$0/tmp" && mount --bind "$1" "$0/mnt"
directory=$0 && shift && exec chroot --userspec=65532:65532 "$directory" env -i HOME=/tmp "$@"
"""


def _run(*command, **options):
    environment = {**os.environ, "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, **options)
    assert done.returncode == 0, done.stdout[-5000:] + done.stderr[-5000:]
    return done.stdout.strip()


def _make_base(root, buildah, name):
    """Make a minimal Debian 13 that trusts the certificates of this machine's package index."""
    _run("unshare", "--mount", "debootstrap", "--variant=minbase", "trixie", root, debian_mirror())
    shutil.copyfile(ssl.get_default_verify_paths().cafile, root / "etc" / "index.crt")
    (root / "etc" / "pip.conf").write_text("[global]\ncert = /etc/index.crt\n")
    container = _run(*buildah, "from", "scratch")
    _run(*buildah, "add", container, root, "/")
    _run(*buildah, "config", "--env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", container)
    _run(*buildah, "commit", "--rm", container, name)


@pytest.mark.timeout(3600)
def test_image_is_built_and_heals_a_cluster(tmp_path):
    checkout, storage, files = tmp_path / "checkout", tmp_path / "storage", tmp_path / "files"
    copy_checkout(checkout)
    example = checkout / "docs" / "examples" / "image"
    buildah = ("buildah", "--storage-driver=vfs", f"--root={storage}", f"--runroot={storage}-run")
    definition = yaml.safe_load((example / "execution-environment.yml").read_text())
    _make_base(tmp_path / "base", buildah, definition["images"]["base_image"]["name"])

    _pip, package, _cd, build = map(shlex.split, guide("install")[-1].text.splitlines())
    _run(*package, cwd=checkout)
    _run("ansible-builder", "create", *build[2:4], "--output-filename=Containerfile", cwd=example)
    _run(*buildah, "build", "--isolation=chroot", "--pull-never", *build[4:], example / "context")
    root = _run(*buildah, "mount", _run(*buildah, "from", "--pull-never", build[-1]))
    settings = _run(*buildah, "inspect", "--type=image", "--format={{range .OCIv1.Config.Env}}{{.}} {{end}}", build[-1])

    def in_image(*command):
        return _run("unshare", "--mount", "sh", "-ec", _RUN_READ_ONLY, root, files, *settings.split(), *command)

    with beams(3) as nodes:
        topology = {"strategy": "static", "config": {"nodes": [node.name for node in nodes]}}
        topology["driver_config"] = {"cookie": COOKIE, "port": nodes[0].port}
        files.mkdir(mode=0o755)
        content = {"plugin": "selfheal.cluster.nodes", "topologies": {"app": topology}}
        (files / "app.cluster.yml").write_text(yaml.safe_dump(content))
        output = in_image("ansible-playbook", "-i", "/mnt/app.cluster.yml", "selfheal.cluster.converge")
        assert is_whole(nodes), output
    assert in_image("sh", "-c", "id -u; touch /runner/file 2>&1 | grep -c Read-only").split() == ["65532", "1"]
    assert in_image("sh", "-c", "command -v ssh") == "/usr/bin/ssh"
    _run("chroot", "--userspec=1000:1000", root, "getent", "passwd", "1000")  # the default user of a schedule's pod
    assert in_image("ansible-runner", "--version").startswith("2.4.")
    in_image("python3", "-c", "import cryptography, dns, jmespath, kubernetes, pymongo, pymysql, websockets")
    shutil.rmtree(storage)
