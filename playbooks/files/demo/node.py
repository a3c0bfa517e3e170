# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One real Erlang node on a loopback address of its own, without epmd."""

import os
import secrets
import select
import subprocess
import time
from pathlib import Path
from typing import IO, cast

# The node's main loop. For each line of input it prints its peers and the peers lost since the previous line. The node
# halts at the end of its input.
_MAIN_LOOP = """
net_kernel:monitor_nodes(true),
Lost = fun Next() -> receive {nodedown, Name} -> [Name | Next()] after 0 -> [] end end,
Text = fun(Names) -> lists:join(" ", [atom_to_list(Name) || Name <- Names]) end,
io:format("ready~n"),
(fun Loop() ->
    case io:get_line("") of
        Line when is_list(Line) ->
            io:format("~ts|~ts~n", [Text(nodes()), Text(Lost())]),
            Loop();
        _ -> erlang:halt(0, [{flush, false}])
    end
end)().
"""


class Node:
    def __init__(self, name: str, address: str, port: int, home: Path) -> None:
        """Start the node.

        :param home: contains ``.erlang.cookie``. A cookie in the arguments would show in the process list.
        """
        self.name = name
        self.address = address
        command = ["erl", "-noshell", "+S", "1:1", "+sbwt", "none", "+A", "1", "-name", name]
        command += ["-start_epmd", "false", "-erl_epmd_port", str(port)]
        command += ["-kernel", "inet_dist_use_interface", f"{{{address.replace('.', ',')}}}"]
        # Log messages would be mixed into the node's replies.
        command += ["-kernel", "logger", "[{handler, default, undefined}]"]
        flags = dict.fromkeys(("ERL_FLAGS", "ERL_AFLAGS", "ERL_ZFLAGS"), "")
        self._process = subprocess.Popen(
            [*command, "-eval", " ".join(_MAIN_LOOP.split())],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            env={**os.environ, **flags, "HOME": str(home), "ERL_CRASH_DUMP_SECONDS": "0"},
            cwd=home,
        )

    @staticmethod
    def write_cookie(home: Path) -> None:
        descriptor = os.open(home / ".erlang.cookie", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o400)
        with open(descriptor, "w", encoding="ascii") as file:
            file.write(secrets.token_hex(16))

    def wait_ready(self, timeout: float) -> None:
        """Wait until the node has started.

        :raises RuntimeError: the node did not start.
        """
        line = self._read_line(timeout)
        if line != "ready":
            raise RuntimeError(f"node {self.name} did not start: {line!r}")

    def links(self) -> dict[str, list[str]]:
        """Return the node's connected ``peers``, and the connections ``lost`` since this method was last called."""
        os.write(cast(IO[bytes], self._process.stdin).fileno(), b"?\n")
        peers, lost = self._read_line(10).split("|")
        return {"peers": sorted(peers.split()), "lost": sorted(lost.split())}

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()

    def _read_line(self, timeout: float) -> str:
        """Read the next line of the node's output.

        The line is read byte by byte, because ``select`` cannot see data that waits in a Python buffer.
        """
        deadline = time.monotonic() + timeout
        descriptor = cast(IO[bytes], self._process.stdout).fileno()
        line = b""
        while not line.endswith(b"\n"):
            if not select.select([descriptor], [], [], max(0.0, deadline - time.monotonic()))[0]:
                raise RuntimeError(f"node {self.name} did not respond within {timeout:g} s")
            byte = os.read(descriptor, 1)
            if not byte:
                raise RuntimeError(f"node {self.name} ended with code {self._process.wait()}: {line!r}")
            line += byte
        return line.decode().strip()
