# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a Debian suite and its server packages into a chroot, without starting any service.

    folder = RootFolder("trixie", place)      # place/root, place/bin, place/made.json
    folder.prepare()                          # create or update it
    folder.install({"RabbitMQ": "4.0"})       # {"RabbitMQ": "4.0.5"}
    folder.path                               # a PATH on which its programs come first

``bin`` holds wrappers that run each program inside the chroot, so that tests start it by its usual name. The stamp
``made.json`` is absent during changes, so a chroot that an interrupted run left behind is rebuilt.
"""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from pathlib import Path

from tests.harness.apt import debian_mirror, debootstrap
from tests.harness.paths import ROOT
from tests.harness.processes import run_merged
from tests.releases.not_tried import NotTried
from tests.suites.servers import SOFTWARE, Software

KEYRING = Path("/usr/share/keyrings/debian-archive-keyring.gpg")
_COMMAND_TIMEOUT = 900
# A PID namespace ends every process that the command started when the command exits.
_ISOLATED = ("unshare", "--mount", "--propagation", "private", "--pid", "--fork", "--kill-child", "--")
_DENY_SERVICES = "#!/bin/sh\nexit 101\n"
# Reject a mirror that has not changed for half a year: Debian stable has a point release about every two months.
_APT = """APT::Install-Recommends "false";
Acquire::Retries "3";
Acquire::Max-ValidTime "15552000";
DPkg::Options:: "--force-unsafe-io";
"""
_WRAPPER = """#!/bin/sh
exec {enter} {root} {program} "$@"
"""


class RootFolder:
    """A Debian chroot for one suite.

    :param place: the directory for the chroot, its wrappers and its stamp.
    :param expired: accept expired package lists. All other checks of apt still apply.
    """

    def __init__(self, suite: str, place: Path, *, expired: bool = False) -> None:
        self.suite = suite
        self._root = place / "root"
        self._bin = place / "bin"
        self._stamp = place / "made.json"
        self._expired = expired
        self._source = ""

    @property
    def path(self) -> str:
        return os.pathsep.join([str(self._bin), os.environ["PATH"]])

    @property
    def date(self) -> str:
        """The date of the mirror's signed package list."""
        for release in sorted((self._root / "var/lib/apt/lists").glob("*_InRelease")):
            if found := re.search(r"^Date: (.+)$", release.read_text(), re.MULTILINE):
                return parsedate_to_datetime(found[1]).date().isoformat()
        raise NotTried("the mirror's list of packages has no date")

    def prepare(self) -> None:
        """Create the chroot, or update it.

        :raises NotTried: the mirror is unreachable, expired or untrusted, or lacks the suite.
        """
        _check_prerequisites()
        self._source = debian_mirror() or ""
        if self._stamped_mirror() != self._source:
            self._bootstrap()
        for file in ("etc/hosts", "etc/resolv.conf"):
            shutil.copyfile(f"/{file}", self._root / file)
        self._apt("update", "--error-on=any", *(["-o", "Acquire::Check-Valid-Until=false"] if self._expired else []))
        self._stamp.unlink(missing_ok=True)
        self._apt("dist-upgrade")
        shutil.rmtree(self._bin, ignore_errors=True)
        self._bin.mkdir()
        self._write_wrappers(["/usr/bin/dpkg"])
        self._write_stamp()

    def install(self, series: Mapping[str, str]) -> dict[str, str | NotTried]:
        """Install the servers named in ``series``, and return the version of each.

        The value is a NotTried if the suite lacks a package or one of the server's programs.
        """
        wanted = [SOFTWARE[name] for name in series]
        try:
            # One apt call for all packages is several times faster than one per server.
            self._install([package for software in wanted for package in software.packages])
            refused = {}
        except NotTried:
            refused = {software.name: problem for software in wanted if (problem := self._install_error(software))}
        installed = self._installed()
        available = [software for software in wanted if software.name not in refused]
        self._write_wrappers(self._programs_of([package for software in available for package in software.packages]))
        return refused | {software.name: self._version(software, installed) for software in available}

    def _install(self, packages: Sequence[str]) -> None:
        self._apt("install", "--simulate", *packages)
        self._stamp.unlink(missing_ok=True)
        self._apt("install", *packages)
        self._write_stamp()

    def _install_error(self, software: Software) -> NotTried | None:
        try:
            self._install(software.packages)
        except NotTried as problem:
            return problem
        return None

    def _version(self, software: Software, installed: Mapping[str, str]) -> str | NotTried:
        for program in software.programs:
            if not (self._bin / program).exists():
                return NotTried(f"its packages have no program {program}")
        return upstream(installed[software.packages[0]])

    def _stamped_mirror(self) -> str | None:
        try:
            stamp = json.loads(self._stamp.read_text())
        except FileNotFoundError, ValueError:
            return None
        return stamp["mirror"] if stamp["suite"] == self.suite else None

    def _write_stamp(self) -> None:
        at = datetime.now(UTC).isoformat(timespec="seconds")
        content = {"suite": self.suite, "mirror": self._source, "at": at, "packages": self._installed()}
        self._stamp.write_text(json.dumps(content, indent=1) + "\n")

    def _installed(self) -> dict[str, str]:
        """Return the version of each installed package."""
        listed = self._run("dpkg-query", "--show", "--showformat", "${Package} ${Version}\n")
        return dict(line.split() for line in listed.splitlines())

    def _bootstrap(self) -> None:
        self._remove()
        self._root.parent.mkdir(parents=True, exist_ok=True)
        checked = ("--force-check-gpg", f"--keyring={KEYRING}")
        _run_checked(debootstrap(self.suite, self._root, self._source, *checked, prefix=_ISOLATED), "debootstrap")
        policy = self._root / "usr/sbin/policy-rc.d"
        policy.write_text(_DENY_SERVICES)
        policy.chmod(0o755)
        (self._root / "etc/apt/apt.conf.d/90releases").write_text(_APT)
        self._write_stamp()

    def _remove(self) -> None:
        self._stamp.unlink(missing_ok=True)
        if self._root.exists():
            # rmtree would follow a mount and delete files outside the chroot.
            assert str(self._root) not in Path("/proc/self/mountinfo").read_text(), f"mounted in {self._root}"
            shutil.rmtree(self._root)

    def _apt(self, *arguments: str) -> None:
        self._run("apt-get", "--quiet=2", "--yes", "-o", "Dpkg::Use-Pty=0", *arguments)

    def _run(self, *command: str) -> str:
        enter = (str(ROOT / "scripts" / "in-root"), str(self._root))
        return _run_checked([*_ISOLATED, *enter, *command], command[0])

    def _programs_of(self, packages: Sequence[str]) -> list[str]:
        files = self._run("dpkg", "--listfiles", *packages).splitlines()
        return [file for file in files if re.fullmatch(r"(/usr)?(/lib/rabbitmq)?/s?bin/[^/]+", file)]

    def _write_wrappers(self, programs: Sequence[str]) -> None:
        """Put wrappers for the programs on :attr:`path`. Tests use the ``dpkg`` wrapper to locate a package's files."""
        for program in programs:
            # Tests call RabbitMQ's commands in lib/rabbitmq/bin, as they do on the host.
            file = self._bin.parent / program.removeprefix("/usr").replace("/sbin/", "/bin/").lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(_WRAPPER.format(enter=ROOT / "scripts" / "in-root", root=self._root, program=program))
            file.chmod(0o755)


def upstream(version: str) -> str:
    """Strip Debian's additions from a version: 1:27.3.4.1+dfsg-1+deb13u4 becomes 27.3.4.1."""
    without_revision = re.sub(r"-[^-]*$", "", re.sub(r"^\d+:", "", version))
    return re.sub(r"[+~.](dfsg|ds|repack).*$", "", without_revision)


def _check_prerequisites() -> None:
    if os.geteuid() != 0:
        raise NotTried("creating a Debian chroot requires root")
    for program in ("debootstrap", "unshare", "chroot"):
        if not shutil.which(program):
            raise NotTried(f"{program} is not installed")
    if not KEYRING.exists():
        raise NotTried("Debian's keyring is missing, so package signatures cannot be verified")


def _run_checked(command: Sequence[str], program: str) -> str:
    """Run a command and return its output. On failure, raise NotTried with the mirror's address removed."""
    environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
    try:
        done = run_merged(command, env=environment, errors="replace", timeout=_COMMAND_TIMEOUT)
    except subprocess.TimeoutExpired:
        raise NotTried(f"{program} did not finish within {_COMMAND_TIMEOUT} s") from None
    if done.returncode != 0:
        raise NotTried(f"{program}: {reason(done.stdout)}")
    return done.stdout


def reason(output: str) -> str:
    """Return the first apt error in a command's output, or else its last line, with URLs removed."""
    lines = [line.strip() for line in output.splitlines() if line.strip()] or ["failed without output"]
    line = next((line for line in lines if line.startswith(("E:", "Err:"))), lines[-1])
    return re.sub(r"\b\w+://\S+", "the mirror", line.removeprefix("E: "))[:300]
