# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs Ansible commands several times faster by forking them from a server process that has loaded Ansible.

Each command sees its own environment, directory, arguments and configuration. One whose configuration does not fit the
loaded code starts as a new process: see ``preloaded``. In /proc, a fork has the server's ``cmdline`` and ``environ``.
"""

import atexit
import functools
import gc
import json
import os
import runpy
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NoReturn

FAST_START = {"PYTHONPATH": str(Path(__file__).with_name("startup"))} if "PYTEST_VERSION" in os.environ else {}
"""Variables that make a new Ansible process cheaper. Benchmarks run outside pytest, and so measure a plain Ansible."""
FAST_START_WORDS = " ".join(f'"{name}={value}"' for name, value in FAST_START.items())
"""The same variables, for ``env`` in a shell script or for sshd's ``SetEnv``."""

_READ_AT_START = {"LANG": "C.UTF-8", **FAST_START}
"""Python reads the locale and the PYTHON* variables at startup, so a fork cannot change them."""

SETTINGS = {
    "ANSIBLE_COLLECTIONS_PATH": str(Path(__file__).parents[3] / ".build" / "collections"),
    "ANSIBLE_CALLBACK_PLUGINS": str(Path(__file__).with_name("callback_plugins")),
    "ANSIBLE_NOCOLOR": "1",
}
"""The tests' usual values of the settings that Ansible reads while it is imported."""


def can_fork(environment: Mapping[str, str]) -> bool:
    """Whether a command with this environment may be forked."""
    given = {name: value for name, value in environment.items() if name.startswith(("LANG", "LC_", "PYTHON"))}
    return given == _READ_AT_START


def run(command: Sequence[str], env: Mapping[str, str], cwd: Path, stdout: Path, stderr: Path, timeout: float) -> int:
    """Run a Python program without input, and return its exit code.

    :param stdout: the file for its standard output. ``stderr`` is the file for its standard error.
    :raises subprocess.TimeoutExpired: the program was killed after ``timeout`` seconds.
    """
    request = [[*command], {**env}, str(cwd), str(stdout), str(stderr), timeout]
    server = _server(os.readlink("/proc/thread-self/ns/net"))
    assert server.stdin
    assert server.stdout
    server.stdin.write(json.dumps(request) + "\n")
    server.stdin.flush()
    try:
        code = json.loads(server.stdout.readline())
    except BaseException:
        # After a test timeout, the next caller would read this command's reply, so replace the server.
        _server.cache_clear()
        server.kill()
        raise
    if code is None:
        raise subprocess.TimeoutExpired([*command], timeout)
    return int(code)


@functools.cache
def _server(_network: str) -> subprocess.Popen[str]:
    """Start the fork server of this network namespace. It exits when its standard input closes."""
    home = tempfile.TemporaryDirectory(prefix="forked-")
    atexit.register(home.cleanup)
    server = subprocess.Popen(
        [sys.executable, __file__],
        env={"PATH": os.environ["PATH"], "HOME": home.name, **SETTINGS, **_READ_AT_START},
        cwd=home.name,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    atexit.register(server.communicate)
    return server


def _serve() -> None:
    from preloaded import PreloadedAnsible  # noqa: PLC0415  # this reads Ansible's configuration

    # Python puts a script's own directory first on the import path.
    sys.path.pop(0)
    ansible = PreloadedAnsible()
    gc.freeze()
    for line in sys.stdin:
        command, environment, directory, stdout, stderr, timeout = json.loads(line)
        child = os.fork()
        if not child:
            _enter(environment, directory, stdout, stderr)
            _run_in_child(command, is_preloaded=not command[0].endswith("-galaxy") and ansible.configure())
        print(json.dumps(_wait(child, timeout)), flush=True)


def _wait(child: int, timeout: float) -> int | None:
    """Wait for the child and return its exit code, or kill it on timeout and return None."""
    # Some builds of Python have no os.pidfd_open, and a timer thread would make the next fork unsafe.
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGCHLD})
    try:
        deadline = time.monotonic() + timeout
        while not (ended := os.waitpid(child, os.WNOHANG))[0]:
            if not signal.sigtimedwait({signal.SIGCHLD}, max(deadline - time.monotonic(), 0)):
                os.kill(child, signal.SIGKILL)
                os.waitpid(child, 0)
                return None
        return os.waitstatus_to_exitcode(ended[1])
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, {signal.SIGCHLD})


def _enter(environment: dict[str, str], directory: str, stdout: str, stderr: str) -> None:
    for number, path in enumerate((os.devnull, stdout, stderr)):
        file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o600)
        os.dup2(file, number)
        os.close(file)
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(directory)


def _run_in_child(command: list[str], is_preloaded: bool) -> NoReturn:
    if not is_preloaded:
        atexit._run_exitfuncs()  # reading the configuration has made a temporary directory
        os.execv(sys.executable, [sys.executable, *command])
    sys.modules["ansible.cli"].display.__init__()  # a fork turns off its lock of the output
    sys.argv = command
    sys.path.insert(0, str(Path(command[0]).parent))
    runpy.run_path(command[0], run_name="__main__")
    sys.exit()


if __name__ == "__main__":
    _serve()
