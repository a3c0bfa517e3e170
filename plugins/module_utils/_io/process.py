# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a command with a timeout. The command's process group is killed on timeout, or if this process is killed."""

import asyncio
import contextlib
import os
import signal
import subprocess
from collections.abc import Mapping, Sequence
from typing import NamedTuple, cast

from .._model.errors import UnreachableError
from .._model.findings import Code
from .request_guard import check_request_allowed
from .text import summarize_output

MAX_OUTPUT_BYTES = 4 << 20
"""The default limit on a command's output in bytes: about 15,000 members in Serf's JSON."""
_MAX_STDERR_BYTES = 1 << 20
_KILL_TIMEOUT = 1.0
"""Seconds to wait for a killed process to be gone."""
_GUARD = ("/bin/sh", "-c", 'read -r group && { read -r finished || kill -s KILL -- "-$group"; }')
"""Reads a process group ID, and kills that group if its input ends before a second line."""


class CommandError(UnreachableError):
    """A command could not be started, or failed."""

    default_code = Code.COMMAND_FAILED


class CommandTimeoutError(CommandError):
    """A command did not finish in time."""


class FinishedCommand(NamedTuple):
    """The output of a command that has exited.

    ``failure``: a phrase such as "failed with exit code 2", or None if the exit code was 0.
    ``is_stderr_cut``: whether ``stderr`` was truncated.
    """

    stdout: bytes
    stderr: bytes
    failure: str | None
    is_stderr_cut: bool


async def run(label: str, argv: Sequence[str], timeout: float) -> bytes:
    """Run a command in the module's directory and environment, and return its stdout.

    :raises UnreachableError: the command could not start, failed, timed out or printed too much.
    """
    done = await run_to_exit(label, argv, timeout)
    if done.failure:
        reason = summarize_output(done.stderr) or summarize_output(done.stdout)
        raise CommandError(f"{label} {done.failure}" + (f": {reason}" if reason else ""))
    return done.stdout


async def run_to_exit(
    label: str,
    argv: Sequence[str],
    timeout: float,
    directory: str | None = None,
    environment: Mapping[str, str] | None = None,
    max_output: int = MAX_OUTPUT_BYTES,
    stdin: bytes = b"",
) -> FinishedCommand:
    """Run a command in a new process group, and return its output whatever the exit code.

    On a timeout or a cancellation, the whole group is killed.

    :param label: the command's name in messages.
    :param timeout: seconds.
    :raises UnreachableError: the command could not start, timed out, or printed more than ``max_output`` bytes.
    """
    check_request_allowed()
    with contextlib.ExitStack() as stack:
        try:
            guard = stack.enter_context(contextlib.closing(_OrphanKiller()))
            command = await _start_command(_RunningCommand(guard, max_output, stdin), argv, directory, environment)
        except (OSError, ValueError) as error:
            reason = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
            raise CommandError(f"{label} could not be started: {reason}") from None
        try:
            await asyncio.wait_for(command.ended, timeout)
        except TimeoutError:
            raise CommandTimeoutError(f"{label} {command.describe_timeout()} within {timeout:g} s") from None
        finally:
            await command.close()
    if command.exceeds_output_limit():
        raise CommandError(f"{label} printed more than {max_output >> 20} MB")
    return command.build_finished_command()


class _OrphanKiller:
    """A helper process that kills a command's process group when its parent dies, even by SIGKILL.

    The helper notices the death because the kernel closes its standard input. Linux's parent-death signal is not used,
    because it would not reach the command's own children.
    """

    def __init__(self) -> None:
        null = subprocess.DEVNULL
        # _GUARD contains no user input. Ansible's run_command would block until the helper exits.
        self._process = subprocess.Popen(  # noqa: S603  # pylint: disable=ansible-bad-function
            _GUARD, bufsize=0, stdin=subprocess.PIPE, stdout=null, stderr=null, env={}, start_new_session=True
        )

    def register_process_group(self, group: int) -> None:
        if self._process.stdin:
            with contextlib.suppress(OSError):  # the guard was killed, together with the rest of a service
                self._process.stdin.write(b"%d\n" % group)

    def close(self) -> None:
        """Stop the helper process without killing the command's process group, which may contain a daemon."""
        with self._process:
            self._process.kill()


class _RunningCommand(asyncio.SubprocessProtocol):
    """A running command and its collected output.

    The future ``ended`` resolves when the command has exited and closed its pipes, or has exceeded the output limit.
    """

    def __init__(self, guard: _OrphanKiller, max_output: int, stdin: bytes) -> None:
        loop = asyncio.get_running_loop()
        self.stdin = stdin
        self._guard = guard
        self._max_output = max_output
        self.ended: asyncio.Future[None] = loop.create_future()
        self.output = bytearray()
        self._stderr = bytearray()
        self._exited = loop.create_future()
        self._is_complete = False
        self._transport: asyncio.SubprocessTransport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.SubprocessTransport, transport)
        self._guard.register_process_group(self._transport.get_pid())
        if self.stdin:
            pipe = cast(asyncio.WriteTransport, self._transport.get_pipe_transport(0))
            pipe.write(self.stdin)
            pipe.write_eof()

    def pipe_data_received(self, fd: int, data: bytes) -> None:
        if fd == 2:
            self._stderr += data[: _MAX_STDERR_BYTES - len(self._stderr)]
        elif not self.exceeds_output_limit():
            self.output += data
            if self.exceeds_output_limit():
                self._mark_ended()

    def connection_lost(self, exc: Exception | None) -> None:
        """Called once the process is gone and both of its pipes are closed."""
        self._is_complete = True
        self._mark_ended()

    def process_exited(self) -> None:
        self._exited.set_result(None)

    def describe_timeout(self) -> str:
        if self._exited.done():
            return "exited, but a child process did not close its output"
        return "did not finish"

    def build_finished_command(self) -> FinishedCommand:
        code = self._transport.get_returncode() if self._transport else None
        failure = None
        if code:
            failure = f"failed with exit code {code}" if code > 0 else f"was killed by {_signal_name(abs(code))}"
        return FinishedCommand(bytes(self.output), bytes(self._stderr), failure, len(self._stderr) >= _MAX_STDERR_BYTES)

    async def close(self) -> None:
        """Kill the command's process group if it is still running. Safe to call twice."""
        if self._transport is None:
            return
        if not self._is_complete:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self._transport.get_pid(), signal.SIGKILL)
        try:
            await asyncio.wait([self._exited], timeout=_KILL_TIMEOUT)
        finally:
            # Closing earlier would reap the process while asyncio waits for it, and asyncio would log a warning.
            self._transport.close()

    def exceeds_output_limit(self) -> bool:
        return len(self.output) > self._max_output

    def _mark_ended(self) -> None:
        if not self.ended.done():
            self.ended.set_result(None)


async def _start_command(
    command: _RunningCommand, argv: Sequence[str], directory: str | None, environment: Mapping[str, str] | None
) -> _RunningCommand:
    """Start a command in a new session.

    :raises OSError, ValueError: the command cannot be started.
    """
    starting = asyncio.ensure_future(
        asyncio.get_running_loop().subprocess_exec(
            lambda: command,
            *argv,
            cwd=directory,
            env=environment,
            stdin=subprocess.PIPE if command.stdin else subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            start_new_session=True,
        )
    )
    try:
        await asyncio.shield(starting)
    except asyncio.CancelledError:
        await starting  # asyncio itself would kill the process, and not its group
        await command.close()
        raise
    return command


def _signal_name(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"signal {number}"


def is_process_running(pid: int) -> bool | None:
    """Return whether this host has a process with that ID, or None if this user may not signal the process."""
    try:
        os.kill(pid, 0)
    except PermissionError:
        return None
    except OSError, OverflowError:
        return False
    return True
