# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the redis-cli commands that messages give to the user. A command prompts for the password. No I/O."""

import re
import shlex
from typing import NamedTuple

_ADMINISTRATOR = '"${REDIS_ADMIN:-default}"'
"""The user for the commands that the manual's ACL rule does not allow to the driver's user."""


class Cli(NamedTuple):
    """How redis-cli reaches one node, with the driver's own TLS settings and login."""

    host: str = ""
    port: int = 0
    program: str = "redis-cli"
    tls_options: tuple[str, ...] = ()
    username: str | None = None
    has_login: bool = False

    def command(self, *words: str | int) -> str:
        """Return a command that the driver's user may run."""
        return self._format(shlex.quote(self.username or ""), *words)

    def admin_command(self, *words: str | int) -> str:
        """Return a command that needs more permissions. Without ``words``, it opens a session."""
        return self._format(_ADMINISTRATOR, *words)

    @property
    def fix_command(self) -> str:
        return self.admin_command("--cluster", "fix", f"{self.host}:{self.port}")  # Redis 7.0 takes no brackets

    @property
    def open_slots_advice(self) -> str:
        """How to close slots by hand. fix assigns a divided slot first, and its former owner may then delete keys."""
        return (
            "first gather the keys of each open slot on one primary, or the next command can lose them (see 'If "
            f"another tool moves slots' in docs/docsite/rst/redis_runbook.rst). Then run {self.fix_command}, without "
            "--cluster-replace"
        )

    @property
    def save_command(self) -> str:
        """The command that downloads the node's keys. The file name keeps a later download from overwriting it."""
        name = re.sub(r"[^\w.]", "_", self.host)
        return f"{self.admin_command('--rdb', f'{name}-{self.port}')[:-1]}-$(date +%s).rdb`"

    @property
    def replica_save_advice(self) -> str:
        """How to save a replica's keys. While its link is down, a replica refuses redis-cli --rdb."""
        return f"run {self.admin_command('SAVE')}, and copy the RDB file out of the replica's directory"

    def _format(self, user: str, *words: str | int) -> str:
        parts = [self.program, *map(shlex.quote, ("-h", self.host, "-p", str(self.port), *self.tls_options))]
        parts += ["--user", user] if self.username else []
        parts += ["--askpass"] if self.has_login else []
        return f"`{' '.join([*parts, *(shlex.quote(str(word)) for word in words)])}`"
