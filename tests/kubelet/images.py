# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the guest's disk with the tutorial's images in it, from packages alone. It needs no registry.

    python -m tests.kubelet.images

Each step is cached in .build/kubelet until its code or its inputs change. A changed collection repeats the last two.
"""

import fcntl
import functools
import hashlib
import inspect
import re
import shutil
import ssl
import subprocess
import sys
import tarfile
import time
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.harness.ansible.command import copy_checkout
from tests.harness.apt import debian_mirror
from tests.harness.docs.code_blocks import files, guide
from tests.harness.paths import ROOT
from tests.harness.python_image import PACKAGES, add_python

CACHE = ROOT / ".build" / "kubelet"
CURRENT = CACHE / "current"
"""A link to the directory with the latest ``disk`` and ``kernel``."""

_PRELUDE = """
buildah() { command buildah --storage-driver=overlay --root="$PWD/tmp/storage" --runroot="$PWD/tmp/run" "$@"; }
load() { buildah tag "$(buildah pull --quiet "docker-archive:$1/image.tar")" "$2"; }
build() { buildah build --isolation=chroot --pull-never --tag built "$@" tmp/context; }
save() { buildah push built "docker-archive:image.tar:$1"; }
mkdir -p tmp/context
export TMPDIR=$PWD/tmp
"""


def _shell(directory, script, *arguments):
    """Run a script in ``directory``. Its mounts and its background processes end with it."""
    private = ["unshare", "--pid", "--kill-child", "--mount-proc"]
    done = subprocess.run(
        [*private, "bash", "-euc", _PRELUDE + script, "bash", *arguments],
        cwd=directory,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout[-5000:]


def _cached(build):
    """Make a step that fills a directory return that directory. Keyword arguments are not part of the cache key."""

    @functools.wraps(build)
    def step(*inputs, **others):
        names = [one.name if isinstance(one, Path) else one for one in inputs]
        key = hashlib.sha256(repr([_PRELUDE, inspect.getsource(build), names]).encode()).hexdigest()[:16]
        place, draft = CACHE / f"{build.__name__}-{key}", CACHE / f"{build.__name__}-draft"
        print(build.__doc__.splitlines()[0], end=".. ", flush=True)
        if place.exists():
            print("cached")
            return place
        for outdated in CACHE.glob(f"{build.__name__}-*"):
            shutil.rmtree(outdated)
        draft.mkdir()
        start = time.monotonic()
        try:
            build(draft, *inputs, **others)
            shutil.rmtree(draft / "tmp")
            draft.rename(place)
        finally:
            shutil.rmtree(draft, ignore_errors=True)
        print(f"{time.monotonic() - start:.0f} s")
        return place

    return step


@_cached
def guest(place, *, mirror):
    """Unpack the guest's kernel and containerd."""
    script = """
    mmdebstrap --variant=extract --include=base-files,dash,coreutils,mount,iproute2,kmod,linux-image-cloud-amd64 \
        --include=liblzma5,containerd,crun,containernetworking-plugins,catatonit trixie root "$1"
    chroot root depmod "$(ls root/usr/lib/modules)"
    mv root/boot/vmlinuz-* kernel
    mkdir root/mnt
    rm -rf root/var/run
    ln -s /run root/var/run
    echo root:x:0:0::/root:/bin/sh >root/etc/passwd
    cp root/usr/bin/catatonit tmp/context
    printf '%s\n' 'FROM scratch' 'COPY catatonit /' 'ENTRYPOINT ["/catatonit", "-P"]' >tmp/context/Containerfile
    build
    save localhost/pause:latest
    """
    _shell(place, script, mirror)


@_cached
def debian(place, *, mirror):
    """Build a slim image of Debian 13."""
    script = """
    env -u TMPDIR mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io \
        --dpkgopt='path-exclude=/usr/share/'{doc,info,locale}'/*' trixie tmp/context/root "$1"
    printf '%s\n' 'FROM scratch' 'COPY root /' 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin' >tmp/context/Containerfile
    build
    save localhost/debian:latest
    """
    _shell(place, script, mirror)


@_cached
def erlang(place, base, name):
    """Build the application's image.

    Unlike the official image, it has Python for Ansible's modules, and its idle schedulers do not spin.
    """
    definition = """
    FROM debian
    RUN apt-get update && apt-get install --yes --no-install-recommends erlang-base python3 && apt-get distclean
    ENV ERL_FLAGS="+sbwt none +sbwtdcpu none +sbwtdio none"
    """
    _shell(place, 'load "$1" debian; echo "$2" >tmp/context/Containerfile; build; save "$3"', base, definition, name)


@_cached
def python(place, base, name):
    """Build the base of the collection's image."""
    add_python(place / "tmp" / "context" / "root", name)
    definition = f"""
    FROM debian
    RUN apt-get update && apt-get install --yes --no-install-recommends {" ".join(PACKAGES)} && apt-get distclean
    COPY root /
    """
    _shell(place, 'load "$1" debian; echo "$2" >tmp/context/Containerfile; build; save "$3"', base, definition, name)


@_cached
def small(place, base, definition, *, tarball):
    """Build small.Containerfile."""
    script = """
    load "$1" "$2"
    echo "$3" >tmp/context/Containerfile
    cp "$4" tmp/context
    printf '[global]\ncert = /etc/index.crt\n' >tmp/pip.conf
    build --volume "$PWD/tmp/pip.conf:/etc/pip.conf:ro" --volume "$5:/etc/index.crt:ro"
    save localhost/small:latest
    """
    _shell(place, script, base, _base_name(definition), definition, tarball, ssl.get_default_verify_paths().cafile)


@_cached
def collection(place, base, name, _checksum, *, tarball):
    """Put the current collection into that image."""
    script = """
    load "$1" small
    container=$(buildah from --pull-never small)
    buildah run --isolation=chroot --user=0 --volume "$2:/mnt/collection.tar.gz:ro" "$container" sh -ec '
        cd /usr/share/ansible/collections
        ansible-galaxy collection install --force --collections-path . /mnt/collection.tar.gz
        python3 -m compileall -q "$PWD/ansible_collections/selfheal/cluster/plugins"'
    buildah commit "$container" built
    save "$3"
    """
    _shell(place, script, base, tarball, name)


@_cached
def disk(place, system, _kubelet_version, *images):
    """Import the images into the guest's disk.

    The guest's containerd does that in a chroot, where it is much faster than under emulation.
    """
    script = """
    cp --archive "$1/root" tmp/root
    cp "$1/kernel" .
    cp "$(command -v kubelet)" tmp/root/usr/bin
    unset TMPDIR
    for name in run tmp; do mount -t tmpfs tmpfs "tmp/root/$name"; done
    mount -t proc proc tmp/root/proc
    printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n' >tmp/root/run/import.toml
    unshare --net chroot tmp/root containerd --config /run/import.toml &
    until [ -S tmp/root/run/containerd/containerd.sock ]; do kill -0 $!; sleep 1; done
    for image; do chroot tmp/root ctr --namespace k8s.io images import - <"$image/image.tar"; done
    kill $!
    wait
    umount tmp/root/{run,tmp,proc}
    mke2fs -q -t ext4 -O ^has_journal -d tmp/root disk 8G
    """
    _shell(place, script, system, *images)


def _package(directory):
    """Build the collection, and return its tarball and a checksum of its files."""
    copy_checkout(directory / "checkout")
    _shell(directory, '"$1" collection build checkout', Path(sys.executable).with_name("ansible-galaxy"))
    (tarball,) = directory.glob("*.tar.gz")
    with tarfile.open(tarball) as archive:
        content = sorted((one.name, archive.extractfile(one).read()) for one in archive if one.isfile())
    return tarball, hashlib.sha256(repr(content).encode()).hexdigest()


def _base_name(definition):
    return re.search(r"^FROM (\S+)", definition, re.MULTILINE)[1]


def main():
    shown = files(guide("kubernetes_tutorial"))
    application, loop = (re.search(r"image: (\S+)", shown[name])[1] for name in ("chat.yml", "schedule.yml"))
    definition = (ROOT / "docs/examples/image/small.Containerfile").read_text()
    mirror = debian_mirror() or "http://deb.debian.org/debian"
    system, base = guest(mirror=mirror), debian(mirror=mirror)
    with TemporaryDirectory() as directory:
        tarball, checksum = _package(Path(directory))
        built = small(python(base, _base_name(definition)), definition, tarball=tarball)
        image = collection(built, loop, checksum, tarball=tarball)
    made = disk(system, subprocess.check_output(["kubelet", "--version"]), erlang(base, application), image)
    CURRENT.unlink(missing_ok=True)
    CURRENT.symlink_to(made.name)


if __name__ == "__main__":
    CACHE.mkdir(parents=True, exist_ok=True)
    with (CACHE / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        try:
            main()
        except KeyboardInterrupt:
            sys.exit(130)
