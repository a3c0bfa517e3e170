# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the shipped programs in forks of a process that has already imported their libraries.

The driver ``external`` starts its program once for each node and observation, and importing pymongo takes half a second
of CPU time. The driver still starts a command, which passes its standard streams to the fork and exits with its code.
This applies only inside the test process: a run through Ansible starts the program as users do.
"""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from functools import cache
from tempfile import TemporaryDirectory

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external import program, programs

_SERVER = """
import gc, importlib, os, runpy, socket, socketserver, sys, threading, traceback
sys.path[0], name, path = sys.argv[1:]
importlib.import_module(name)
del sys.modules[name]

def exit_when_closed(descriptor):
    os.read(descriptor, 1)
    os._exit(1)

class Run(socketserver.BaseRequestHandler):
    def handle(self):
        directory, streams, *_rest = socket.recv_fds(self.request, 4096, 3)
        os.chdir(directory)
        for number, stream in enumerate(streams):
            os.dup2(stream, number)
        # The driver kills the command at its timeout, and the program must end with it.
        threading.Thread(target=exit_when_closed, args=[self.request.fileno()], daemon=True).start()
        code = 0
        try:
            runpy.run_module(name, run_name="__main__")
        except SystemExit as error:
            code = error.code or 0
            if not isinstance(code, int):
                print(code, file=sys.stderr)
                code = 1
        except BaseException:
            traceback.print_exc()
            code = 1
        sys.stdout.flush()
        sys.stderr.flush()
        self.request.send(bytes([code]))
        os._exit(0)

socketserver.ForkingUnixStreamServer.request_queue_size = 64
server = socketserver.ForkingUnixStreamServer(path, Run)
gc.freeze()
print("ready", flush=True)
test_process = os.getppid()
server.timeout = 1
while os.getppid() == test_process:
    server.handle_request()
    server.collect_children()
"""
_CLIENT = """
import _socket, posix, sys
server = _socket.socket(_socket.AF_UNIX)
server.connect(sys.argv[1])
streams = b"".join(number.to_bytes(4, sys.byteorder) for number in range(3))
server.sendmsg([posix.getcwdb()], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, streams)])
sys.exit(server.recv(1)[0])
"""


@pytest.fixture(scope="module", autouse=True)
def preloaded_programs() -> Iterator[None]:
    """Make the driver use the forks. The process for a program starts at its first use."""
    with ExitStack() as stack, pytest.MonkeyPatch.context() as patch:

        @cache
        def build_command(name: str) -> list[str]:
            path = os.path.join(stack.enter_context(TemporaryDirectory(prefix="program-")), name)
            command = [sys.executable, "-c", _SERVER, os.path.dirname(programs.__file__), name, path]
            server = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            stack.callback(server.kill)
            assert server.stdout.readline() == b"ready\n", f"the program {name} could not be imported"
            return [sys.executable, "-I", "-S", "-c", _CLIENT, path]

        patch.setattr(program, "build_command", build_command)
        yield
