# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs Ansible commands in a pseudo-terminal."""

import fcntl
import os
import pty
import re
import struct
import subprocess
import sys
import termios
import time
from pathlib import Path

from tests.harness.ansible.command import Ansible

_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_ROWS = 50


def in_terminal(
    ansible: Ansible,
    columns: int,
    command: str,
    *arguments: str,
    keys: tuple[str, str] | None = None,
    **environment: str,
) -> str:
    """Run a command in a terminal of this width, and return its output including colour codes.

    :param keys: a prompt to wait for, and what to type then.
    """
    primary, secondary = pty.openpty()
    fcntl.ioctl(secondary, termios.TIOCSWINSZ, struct.pack("HHHH", _ROWS, columns, 0, 0))
    with subprocess.Popen(
        [*(("setsid", "--ctty") if keys else ()), str(Path(sys.executable).parent / command), *arguments],
        env={**ansible.environment, "TERM": "xterm", "ANSIBLE_NOCOLOR": "0", **environment},
        cwd=ansible.home,
        stdin=secondary,
        stdout=secondary,
        stderr=secondary,
        start_new_session=not keys,
    ):
        os.close(secondary)
        with open(primary, "rb", buffering=0) as terminal:
            return _read_all(terminal.fileno(), keys).decode().replace("\r\n", "\n")


def without_colours(text: str) -> str:
    return _COLOUR.sub("", text)


def _read_all(terminal: int, keys: tuple[str, str] | None) -> bytes:
    """Read the terminal until it is closed, which Linux reports as an error."""
    printed = bytearray()
    try:
        while chunk := os.read(terminal, 1 << 16):
            printed += chunk
            if keys and keys[0].encode() in printed:
                time.sleep(1)  # Ansible discards what is typed before it has set up the terminal
                os.write(terminal, keys[1].encode())
                keys = None
    except OSError:
        pass
    return bytes(printed)
