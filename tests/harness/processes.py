# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs commands and starts servers. Each function passes its ``options`` on to ``subprocess``."""

import subprocess
from collections.abc import Generator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

type Command = Sequence[str | Path]


def run_command(command: Command, **options: Any) -> subprocess.CompletedProcess[str]:
    """Run a command, which may fail, and capture its output as text. Its standard input is ``input``, or /dev/null."""
    stdin = None if "input" in options else subprocess.DEVNULL
    streams = {"stdin": stdin, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    return subprocess.run(command, text=True, check=False, **streams | options)


def run_merged(command: Command, **options: Any) -> subprocess.CompletedProcess[str]:
    """Run a command as :func:`run_command` does, with its standard error merged into ``stdout``."""
    return run_command(command, stderr=subprocess.STDOUT, **options)


def output_of(command: Command, **options: Any) -> str:
    """Run a command as :func:`run_command` does, assert that it succeeds, and return its standard output."""
    done = run_command(command, **options)
    assert done.returncode == 0, f"{command} exited with {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout


def start_server(
    command: Command, log: Path | None = None, prefix: Command = (), **options: Any
) -> subprocess.Popen[bytes]:
    """Start a program that the kernel kills when the calling thread ends.

    :param log: the file to which its output is appended. By default, it shares the output of this process.
    :param prefix: the command under which it runs, such as ``nsenter``.
    """
    if log:
        with log.open("ab") as file:
            return start_server(command, prefix=prefix, stdout=file, stderr=file, **options)
    return subprocess.Popen([*prefix, "setpriv", "--pdeathsig", "KILL", *command], stdin=subprocess.DEVNULL, **options)


@contextmanager
def killing(process: subprocess.Popen[bytes]) -> Generator[subprocess.Popen[bytes]]:
    """Yield a process. At the end of the context, kill it and wait for it."""
    try:
        yield process
    finally:
        process.kill()
        process.wait()
