# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disposable view of this machine, in which changes to /etc, /var and /run are discarded.

    with machine(ansible) as host:                # ansible's commands now run there
        host.install_ansible()                    # for every user
        host.written()                            # path -> description, for each path that differs from the host
        host.run("systemd-analyze", "verify", "/etc/systemd/system/selfheal.service")
        host.run(*AS_NOBODY, "id")

Everything else, including the network and /tmp, is shared with the host. A helper process keeps the mount namespace
alive, and exits with this process.
"""

import os
import subprocess
import sys
from collections.abc import Generator, Mapping
from contextlib import contextmanager
from pathlib import Path

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.forked import FAST_START_WORDS
from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.pipes import pipe
from tests.harness.processes import run_merged
from tests.harness.waiting import wait_until

_MAKE = """
set -e
layers=$(mktemp -d)
mount -t tmpfs layers "$layers"
for place in etc var; do
    mkdir -p "$layers/$place/upper" "$layers/$place/work"
    mount -t overlay overlay -o "lowerdir=/$place,upperdir=$layers/$place/upper,workdir=$layers/$place/work" "/$place"
done
mount -t tmpfs -o mode=755 run /run
mkdir "$layers/run"
mount --bind /run "$layers/run"
# Make directories that are closed to other users accessible in here
for place; do
    mkdir -p "$layers/$place/upper" "$layers/$place/work"
    mount -t overlay overlay -o "lowerdir=$place,upperdir=$layers/$place/upper,workdir=$layers/$place/work" "$place"
done
echo "$layers"
cat
umount -l "$layers"
rmdir "$layers"
"""
_LIST = """
cd "$1"
find etc/upper var/upper run -mindepth 1 ! -type f -printf '%y%m %l\\t%p\\n'
find etc/upper var/upper run -type f -exec sh -c 'for f; do printf "%s %s\\t%s\\n" \
    "$(stat -c "f%a %U" "$f")" "$(sha256sum <"$f")" "$f"; done' sh {} +
"""
_INSTALL = """
for place in /opt /usr/share; do  # the tests' Python may be in /opt
    mkdir -p "$3$place/upper" "$3$place/work" && chmod 755 "$3$place/upper"
    mount -t overlay overlay -o "lowerdir=$place,upperdir=$3$place/upper,workdir=$3$place/work" "$place"
done
rm -rf /opt/ansible && mkdir /opt/ansible && ln -s "$1" /opt/ansible/bin
mkdir -p /usr/share/ansible && ln -sfn "$2" /usr/share/ansible/collections
printf '%s required pam_permit.so\\n' auth account session >/etc/pam.d/su
"""
SECONDS = 120
AS_NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--inh-caps=-all", "--no-new-privs")
"""A command prefix that runs the command as the unprivileged user ``nobody``."""
ANSIBLE_PLAYBOOK = "/var/lib/ansible-of-the-tests/bin/ansible-playbook"
CRON_PID_FILE = "/run/crond.pid"
_BIN = Path(sys.executable).parent


class Machine:
    def __init__(self, seconds: float = SECONDS) -> None:
        self._seconds = seconds
        self._holder = subprocess.Popen(
            [
                "unshare",
                "--mount",
                "sh",
                "-c",
                _MAKE,
                "sh",
                *_inaccessible_parents(Path(sys.executable), Path(sys.base_prefix), ROOT),
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self._layers = pipe(self._holder.stdout).readline().strip()
        if not self._layers:
            problem = self._holder.communicate()[1].strip()
            raise RuntimeError(
                f"cannot mount an overlay on /etc and /var: {problem}. These tests need to run as root (in a"
                " container: with CAP_SYS_ADMIN)"
            )
        self.prefix = ("nsenter", "--target", str(self._holder.pid), "--mount", "--wd=.", "--")
        self.write(CRON_PID_FILE, f"{self._holder.pid}\n")  # most tests start the cron job themselves

    def install_ansible(self) -> None:
        """Install a wrapper with which every user can run the tests' ansible-playbook."""
        script = f'#!/bin/sh\nexec env {FAST_START_WORDS} {_BIN / "ansible-playbook"} "$@"\n'
        self.write(ANSIBLE_PLAYBOOK, script, 0o755)

    def install_as_documented(self) -> None:
        """Put Ansible into /opt/ansible and the collection into /usr/share, and let every user use ``su``."""
        self._ok("sh", "-ec", _INSTALL, "sh", str(_BIN), str(COLLECTIONS), f"{self._layers}/installed")

    @contextmanager
    def running_cron(self) -> Generator[None]:
        """Run cron without this machine's jobs. It has its own PID namespace, so its jobs end with it."""
        jobs = "/etc/cron.d/* /etc/crontab /etc/anacrontab /var/spool/cron/crontabs/*"
        self._ok("sh", "-c", f"rm -rf {jobs} {CRON_PID_FILE}")
        namespace = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
        process = self.start(*namespace, "/usr/sbin/cron", "-f", environment={"PATH": "/usr/bin:/bin"})
        try:
            wait_until(lambda: self.exists(CRON_PID_FILE), SECONDS, "cron to start")
            yield
        finally:
            process.kill()
            process.communicate()

    def write(self, path: str | Path, content: str, mode: int = 0o644) -> None:
        script = 'mkdir -p "$(dirname "$1")" && printf %s "$2" >"$1" && chmod "$3" "$1"'
        self._ok("sh", "-c", script, "sh", str(path), content, f"{mode:o}")

    def start(self, *command: str, environment: Mapping[str, str]) -> subprocess.Popen[str]:
        """Start a command in the background, in its own session and with only this environment."""
        return subprocess.Popen(
            [*self.prefix, "env", "-i", *(f"{name}={value}" for name, value in environment.items()), *command],
            cwd="/",
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )

    def run(self, *command: str) -> subprocess.CompletedProcess[str]:
        """Run a command and wait for it to finish."""
        environment = {**os.environ, "LC_ALL": "C.UTF-8"}
        return run_merged([*self.prefix, *command], env=environment, cwd="/", timeout=self._seconds)

    def path(self, path: str) -> Path:
        """Return the path under which this process reaches a file of the machine."""
        return Path(f"/proc/{self._holder.pid}/root{path}")

    def read(self, path: str | Path) -> str:
        return self._ok("cat", str(path))

    def exists(self, path: str | Path) -> bool:
        return self.run("test", "-e", str(path)).returncode == 0

    def written(self) -> dict[str, str]:
        """Return the type, mode, owner and checksum of each changed path in /etc, /var and /run."""
        lines = self._ok("sh", "-c", _LIST, "sh", self._layers).splitlines()
        # If the checkout is in /var, root's runs compile the collection there
        described = [line.split("\t", 1) for line in lines if "/__pycache__" not in line]
        named = {"/" + path.replace("/upper", "", 1): what for what, path in described}
        # The overlay lists an existing directory as soon as a file in it is written
        return {path: what for path, what in named.items() if not (what.startswith("d") and Path(path).is_dir())}

    def _ok(self, *command: str) -> str:
        done = self.run(*command)
        assert done.returncode == 0, done.stdout
        return done.stdout

    def close(self) -> None:
        self._holder.communicate()


@contextmanager
def machine(ansible: Ansible, seconds: float = SECONDS) -> Generator[Machine]:
    """Yield the machine. ``seconds`` is the time limit of :meth:`Machine.run`."""
    host = Machine(seconds)
    ansible.prefix = host.prefix
    try:
        yield host
    finally:
        host.close()


def _inaccessible_parents(*wanted: Path) -> list[str]:
    """Return the outermost parent directories of these paths that other users cannot enter."""
    found: set[str] = set()
    for path in {place for one in wanted for place in (one, one.resolve())}:
        closed = [parent for parent in reversed(path.parents) if not parent.stat().st_mode & 0o001]
        found.update(str(parent) for parent in closed[:1])
        assert not closed[1:], f"{closed} are closed to other users, and the tests can open only one"
    return sorted(found)
