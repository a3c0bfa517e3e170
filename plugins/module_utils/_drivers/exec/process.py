# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one command with a timeout, and kills its process group if it does not finish."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
from typing import Optional, Sequence, cast

from ..._model.errors import UnreachableError
from .output import to_one_line

MAX_OUTPUT_BYTES = 4 << 20
"""The limit on a command's output in bytes: about 15,000 members in Serf's JSON."""
_MAX_STDERR_BYTES = 4096
_KILL_TIMEOUT = 1.0
"""Seconds to wait for a killed process to be gone."""


async def run(label: str, argv: Sequence[str], timeout: float) -> bytes:
    """Run a command in a new process group, with the module's environment and no input, and return its stdout.

    On a timeout or a cancellation, the whole group is killed.

    :param label: the command's name in messages.
    :param timeout: seconds.
    :raises UnreachableError: the command could not start, timed out, printed too much, or failed.
    """
    try:
        command = await _start(argv)
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
        raise UnreachableError(f"{label} could not be started: {reason}") from None
    try:
        await asyncio.wait_for(command.ended, timeout)
    except asyncio.TimeoutError:
        raise UnreachableError(f"{label} {command.describe_timeout()} within {timeout:g} s") from None
    finally:
        await command.close()
    problem = command.problem()
    if problem:
        raise UnreachableError(f"{label} {problem}")
    return bytes(command.output)


class _RunningCommand(asyncio.SubprocessProtocol):
    """A running command. ``ended`` resolves when it has exited and closed its output, or has printed too much."""

    def __init__(self) -> None:
        loop = asyncio.get_running_loop()
        self.ended: asyncio.Future[None] = loop.create_future()
        self.output = bytearray()
        self._stderr = bytearray()
        self._exited = loop.create_future()
        self._is_complete = False
        self._transport: Optional[asyncio.SubprocessTransport] = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.SubprocessTransport, transport)

    def pipe_data_received(self, fd: int, data: bytes) -> None:
        if fd == 2:
            self._stderr += data[: _MAX_STDERR_BYTES - len(self._stderr)]
        elif not self._exceeds_output_limit():
            self.output += data
            if self._exceeds_output_limit():
                self._end()

    def connection_lost(self, exc: Optional[Exception]) -> None:
        """Called once the process is gone and both of its pipes are closed."""
        self._is_complete = True
        self._end()

    def process_exited(self) -> None:
        self._exited.set_result(None)

    def describe_timeout(self) -> str:
        if self._exited.done():
            return "exited, but a child process did not close its output"
        return "did not finish"

    def problem(self) -> Optional[str]:
        """Return why the finished command failed, or None if it succeeded."""
        code = self._transport.get_returncode() if self._transport else None
        if self._exceeds_output_limit():
            return f"printed more than {MAX_OUTPUT_BYTES >> 20} MB"
        if code is None or code == 0:
            return None
        status = f"failed with exit code {code}" if code > 0 else f"was killed by {_signal_name(abs(code))}"
        reason = to_one_line(bytes(self._stderr)) or to_one_line(bytes(self.output))
        return f"{status}: {reason}" if reason else status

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

    def _exceeds_output_limit(self) -> bool:
        return len(self.output) > MAX_OUTPUT_BYTES

    def _end(self) -> None:
        if not self.ended.done():
            self.ended.set_result(None)


async def _start(argv: Sequence[str]) -> _RunningCommand:
    """Start a command in a new session.

    :raises OSError, ValueError: the command cannot be started.
    """
    starting = asyncio.ensure_future(
        asyncio.get_running_loop().subprocess_exec(
            _RunningCommand, *argv, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, start_new_session=True
        )
    )
    try:
        _transport, command = await asyncio.shield(starting)
    except asyncio.CancelledError:
        _transport, command = await starting  # asyncio itself would kill the process, and not its group
        await command.close()
        raise
    return command


def _signal_name(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"signal {number}"
