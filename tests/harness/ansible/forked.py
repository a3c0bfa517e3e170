# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs Ansible commands about three times faster by forking them from a preloaded server process.

The server imports the common modules and the collection's core, and parses the common files, once per test run. It
imports nothing that reads Ansible's configuration, so each command sees its own environment, directory and arguments.
``cmdline`` and ``environ`` in /proc are the server's.
"""

import atexit
import functools
import gc
import importlib
import json
import os
import pickle
import runpy
import signal
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any, NoReturn

FAST_START = {"PYTHONPATH": str(Path(__file__).with_name("startup"))} if "PYTEST_VERSION" in os.environ else {}
"""Variables that make a new Ansible process cheaper. Benchmarks run outside pytest, and so measure a plain Ansible."""
FAST_START_WORDS = " ".join(f'"{name}={value}"' for name, value in FAST_START.items())
"""The same variables, for ``env`` in a shell script or for sshd's ``SetEnv``."""

_READ_AT_START = {"LANG": "C.UTF-8", **FAST_START}
"""Python reads the locale and the PYTHON* variables at startup, so a fork cannot change them."""

_PRELOADED_MODULES = (
    "ansible.config.manager",
    "ansible.errors",
    "ansible.module_utils.distro",
    "ansible.module_utils.json_utils",
    "ansible.utils.collection_loader",
    "ansible.vars.hostvars",
    "argparse",
    "asyncio",
    "cmd",
    "concurrent.futures.thread",
    "cryptography.hazmat.backends",
    "cryptography.hazmat.primitives.asymmetric.ec",
    "cryptography.hazmat.primitives.asymmetric.ed25519",
    "cryptography.hazmat.primitives.asymmetric.rsa",
    "cryptography.hazmat.primitives.serialization",
    "ctypes.util",
    "getpass",
    "http.client",
    "importlib.metadata",
    "jinja2.nativetypes",
    "jinja2.sandbox",
    "multiprocessing.managers",
    "multiprocessing.popen_fork",
    "multiprocessing.queues",
    "multiprocessing.synchronize",
    "packaging.specifiers",
    "pty",
    "tarfile",
    "tomllib",
    "unittest.mock",
    "urllib.request",
    "uuid",
    "xml.dom.minidom",
    "xml.etree.ElementTree",
    "zipfile",
)

_COLLECTIONS = str(Path(__file__).parents[3] / ".build" / "collections")
_CORE = "ansible_collections.selfheal.cluster.plugins.module_utils."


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
    server = subprocess.Popen(
        [sys.executable, __file__],
        env={"PATH": os.environ["PATH"], **_READ_AT_START},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    atexit.register(server.communicate)
    return server


def _serve() -> None:
    # Python puts a script's own directory first on the import path.
    sys.path.pop(0)
    for name in _PRELOADED_MODULES:
        importlib.import_module(name)
    _parse_ahead()
    core = _import_core()
    if "ansible.constants" in sys.modules:
        raise RuntimeError("the configuration was read before the fork")
    gc.freeze()
    for line in sys.stdin:
        command, environment, directory, stdout, stderr, timeout = json.loads(line)
        child = os.fork()
        if not child:
            if environment.get("ANSIBLE_COLLECTIONS_PATH", "").split(os.pathsep)[0] == _COLLECTIONS:
                sys.modules.update(core)
            _run_in_child(command, environment, directory, stdout, stderr)
        print(json.dumps(_wait(child, timeout)), flush=True)


def _import_core() -> dict[str, ModuleType]:
    """Import the checkout's ``module_utils``, and hide them again, because a command may use another installation."""
    sys.path.append(_COLLECTIONS)
    for name in ("_drivers.registry", "_reconcile.reconciler"):
        importlib.import_module(_CORE + name)
    sys.path.pop()
    for path in [path for path in sys.path_importer_cache if path.startswith(_COLLECTIONS)]:
        del sys.path_importer_cache[path]
    modules = {name: sys.modules.pop(name) for name in list(sys.modules) if name.startswith("ansible_collections")}
    return {name: module for name, module in modules.items() if name.startswith(_CORE)}


def _parse_ahead() -> None:
    """Parse Ansible's two large built-in YAML files once, and give each command a copy of the result."""
    manager = importlib.import_module("ansible.config.manager")
    finder = importlib.import_module("ansible.utils.collection_loader._collection_finder")
    options = Path(str(manager.__file__)).with_name("base.yml")
    with options.open("rb") as file:
        known_options = pickle.dumps(manager.yaml_load(file))
    routing = ("ansible.builtin", "runtime.yml")
    known_routing = pickle.dumps(
        finder._meta_yml_to_dict(options.with_name("ansible_builtin_runtime.yml").read_bytes(), routing)
    )
    parse_options, parse_routing = manager.yaml_load, finder._meta_yml_to_dict

    def yaml_load(file: Any) -> Any:
        known = getattr(file, "name", None) == os.fsencode(options)
        return pickle.loads(known_options) if known else parse_options(file)

    def meta_yml_to_dict(text: Any, content: Any) -> Any:
        return pickle.loads(known_routing) if content == routing else parse_routing(text, content)

    vars(manager)["yaml_load"] = yaml_load
    vars(finder)["_meta_yml_to_dict"] = meta_yml_to_dict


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


def _run_in_child(
    command: list[str], environment: dict[str, str], directory: str, stdout: str, stderr: str
) -> NoReturn:
    for number, path in enumerate((os.devnull, stdout, stderr)):
        file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND, 0o600)
        os.dup2(file, number)
        os.close(file)
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(directory)
    sys.argv = command
    sys.path.insert(0, str(Path(command[0]).parent))
    runpy.run_path(command[0], run_name="__main__")
    sys.exit()


if __name__ == "__main__":
    _serve()
