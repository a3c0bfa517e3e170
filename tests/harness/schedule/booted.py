# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A freshly installed Debian, booted with systemd in a systemd-nspawn container.

with booted() as host:                        # takes two minutes, to install from apt's mirror
    host.run("systemctl", "is-active", "selfheal.timer").stdout
    host.run(*AS_NOBODY, "id")
    host.write("/srv/app.cluster.yml", "…")
    Control(host).playbook("selfheal.cluster.schedule")      # run this Ansible and checkout in the container
    host.reboot()

The container shares this machine's network, so it reaches nodes on loopback. It has its own file system, plus read-only
mounts of this environment's libraries, its Python and the checkout. Everything is removed at the end.
"""

import os
import shutil
import signal
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Generator, Mapping
from contextlib import contextmanager
from pathlib import Path

from tests.harness.ansible.background import descendants_of
from tests.harness.ansible.command import Ansible, Run
from tests.harness.apt import PRIVATE_MOUNTS, debootstrap, mirror, system
from tests.harness.paths import ROOT
from tests.harness.pipes import pipe
from tests.harness.processes import run_merged
from tests.harness.waiting import wait_until

ANSIBLE_PLAYBOOK = "/opt/ansible/bin/ansible-playbook"
COLLECTION = "/usr/share/ansible/collections/ansible_collections/selfheal/cluster"
_PACKAGES = "systemd,systemd-sysv,dbus,python3,sudo,openssh-client"
_PYTHON = "/opt/python"
_TIMEOUT = 300
_CONTROL_GROUPS = ("/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
_JOIN = 'for group; do shift; [ "$group" != -- ] || break; echo $$ >"$group/cgroup.procs"; done; exec "$@"'
# Shuts the container down when standard input closes, which also happens if the parent is killed.
_WATCH = """
exec 3<&0
"$@" </dev/null 3<&- &
container=$!
{ cat <&3; kill "$container"; } &
watcher=$!
wait "$container"
kill "$watcher" 2>/dev/null
"""


class Booted:
    """A Debian container that is installed in ``directory``, which must be empty."""

    def __init__(self, directory: Path) -> None:
        self._root = directory / "root"
        self._name = f"selfheal-{os.getpid()}"
        self._console = directory / "console"
        self._binds: list[str] = []
        self._nspawn: subprocess.Popen[bytes] | None = None
        self._leader: int | None = None
        self._prefix: tuple[str, ...] = ()

    def install(self) -> None:
        """Install Debian and Ansible.

        :raises RuntimeError: debootstrap failed.
        """
        release, source = system()["VERSION_CODENAME"], mirror()
        assert source, f"apt has no main part of {release}"
        done = run_merged(debootstrap(release, self._root, source, f"--include={_PACKAGES}"))
        if done.returncode != 0:
            raise RuntimeError(f"debootstrap of {release} from {source}: {done.stdout[-5000:]}")
        self._install_ansible()

    def _install_ansible(self) -> None:
        """Create a Python environment that has this environment's libraries and that all users can read."""
        self._bind(ROOT, COLLECTION)
        home = "/usr"
        if sys.base_prefix != home:
            home = _PYTHON
            self._bind(sys.base_prefix, home)
            self.write("/etc/ld.so.conf.d/python.conf", f"{home}/lib\n")
        environment = Path(ANSIBLE_PLAYBOOK).parents[1]
        libraries = Path(sysconfig.get_path("purelib"))
        self._bind(libraries, environment / libraries.relative_to(sys.prefix))
        self.write(environment / "pyvenv.cfg", f"home = {home}/bin\n")
        for name in ("playbook", "inventory", "galaxy"):
            program = f"#!{environment}/bin/python\nfrom ansible.cli.{name} import main\n\nmain()\n"
            self.write(environment / "bin" / f"ansible-{name}", program, 0o755)
        self._inside(environment / "bin" / "python").symlink_to(
            f"{home}/bin/python{sys.version_info[0]}.{sys.version_info[1]}"
        )

    def _bind(self, source: object, target: object) -> None:
        self._binds.append(f"--bind-ro={source}:{target}")

    def boot(self) -> None:
        """Boot the container and wait for systemd.

        :raises RuntimeError: it did not boot. The message has the console output.
        """
        command = ["systemd-nspawn", "--quiet", "--boot", f"--directory={self._root}", f"--machine={self._name}"]
        command += ["--register=no", "--link-journal=no", "--resolv-conf=off", "--timezone=off", *self._binds]
        groups = []
        if not Path("/run/systemd/system").exists():  # without systemd on the host, supply the control group ourselves
            command.append("--keep-unit")
            groups = self._groups()
        for group in groups:
            group.mkdir(exist_ok=True)
        with self._console.open("ab") as console:
            self._nspawn = subprocess.Popen(
                [
                    "sh",
                    "-c",
                    _WATCH,
                    "sh",
                    "sh",
                    "-ec",
                    _JOIN,
                    "sh",
                    *map(str, groups),
                    "--",
                    *PRIVATE_MOUNTS,
                    *command,
                ],
                stdin=subprocess.PIPE,
                stdout=console,
                stderr=subprocess.STDOUT,
            )
        try:
            wait_until(self._is_up, _TIMEOUT, "systemd to come up")
        except (AssertionError, RuntimeError) as error:
            raise RuntimeError(f"{error}: {self._console.read_text(errors='replace')[-5000:]}") from None

    def _is_up(self) -> bool:
        assert self._nspawn
        if self._nspawn.poll() is not None:
            raise RuntimeError(f"systemd-nspawn ended with {self._nspawn.returncode}")
        leaders = [pid for pid in descendants_of(self._nspawn.pid) if _is_init(pid)]
        if not leaders:
            return False
        self._leader = leaders[0]
        spaces = ("--mount", "--uts", "--ipc", "--pid", "--cgroup", "--root", "--wd")
        self._prefix = ("nsenter", "--target", str(self._leader), *spaces, "--")
        return self.run("systemctl", "is-system-running").stdout.strip() in ("running", "degraded")

    def off(self) -> None:
        """Shut the container down cleanly, and kill it if that takes more than 90 seconds."""
        if not self._nspawn:
            return
        pipe(self._nspawn.stdin).close()
        try:
            self._nspawn.wait(90)
        except subprocess.TimeoutExpired:
            if self._leader:
                os.kill(self._leader, signal.SIGKILL)
            self._nspawn.wait(90)
        self._nspawn, self._leader, self._prefix = None, None, ()

    def reboot(self) -> None:
        self.off()
        self.boot()

    def remove(self) -> None:
        """Shut down and delete the container, and the control groups that nspawn leaves behind."""
        self.off()
        for group in self._groups():
            for path in sorted(group.glob("**/"), reverse=True):
                path.rmdir()
        # Deleting through a leftover mount would remove the host's files
        assert str(self._root) not in Path("/proc/self/mountinfo").read_text(), f"something is mounted in {self._root}"
        shutil.rmtree(self._root)

    def _groups(self) -> list[Path]:
        return [Path(place, self._name) for place in _CONTROL_GROUPS if Path(place, "cgroup.procs").exists()]

    def run(self, *command: str, environment: Mapping[str, str] | None = None) -> subprocess.CompletedProcess[str]:
        """Run a command in the container as root, and wait for it to finish."""
        assert self._prefix, "the container is not booted, so the command would run on the host"
        path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        variables = {"PATH": path, "LC_ALL": "C.UTF-8", "HOME": "/root", **(environment or {})}
        return run_merged([*self._prefix, *command], env=variables, errors="replace", timeout=_TIMEOUT)

    def ok(self, *command: str) -> str:
        """Run a command, assert that it succeeds, and return its output."""
        done = self.run(*command)
        assert done.returncode == 0, f"{command}: {done.returncode}: {done.stdout}"
        return done.stdout

    def write(self, path: str | Path, content: str, mode: int = 0o644) -> None:
        file = self._inside(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content)
        file.chmod(mode)

    def allow_sudo(self, user: str) -> None:
        self.write(f"/etc/sudoers.d/{user}", f"Defaults !fqdn\n{user} ALL=(ALL) NOPASSWD: ALL\n", 0o440)
        self.write("/etc/hosts", f"127.0.0.1 localhost {self.ok('uname', '-n')}")

    def copy_tree(self, source: Path, path: str) -> None:
        shutil.copytree(source, self._inside(path), symlinks=True)

    def uninstall_collection(self) -> None:
        """Unmount this checkout until the next boot, so that ansible-galaxy can install a release in its place."""
        self.ok("umount", COLLECTION)
        self.ok("rmdir", COLLECTION)

    def exists(self, path: str | Path) -> bool:
        return self.run("test", "-e", str(path)).returncode == 0

    def _inside(self, path: str | Path) -> Path:
        return self._root / str(path).lstrip("/")


class Control(Ansible):
    """Runs Ansible inside the container, installed as the documentation describes."""

    def __init__(self, host: Booted) -> None:
        super().__init__(Path("/srv"))
        self.host = host
        self.environment = {"HOME": "/root", "ANSIBLE_NOCOLOR": "1"}

    def run(self, command: str, *arguments: str, **environment: str) -> Run:
        program = str(Path(ANSIBLE_PLAYBOOK).parent / command)
        done = self.host.run(program, *arguments, environment={**self.environment, **environment})
        return Run(done.returncode, done.stdout, "")


@contextmanager
def booted() -> Generator[Booted]:
    lacking = [name for name in ("debootstrap", "systemd-nspawn", "unshare") if not shutil.which(name)]
    assert not lacking, f"no {', '.join(lacking)}: scripts/install-packages debootstrap systemd-container util-linux"
    assert os.geteuid() == 0, "only root can start a container of systemd-nspawn"
    with tempfile.TemporaryDirectory(prefix="booted-") as directory:
        host = Booted(Path(directory))
        try:
            host.install()
            host.boot()
            host.ok("ldconfig")
            yield host
        finally:
            host.remove()


def _is_init(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/comm").read_text().strip() == "systemd"
    except OSError:
        return False
