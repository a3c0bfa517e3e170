# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The runner, which runs a module's command for many topologies concurrently in one controller process.

Each topology has its own thread and event loop, so a topology that hangs or fails does not delay the others.
"""

import gc
import os
import resource
import signal
import tempfile
import threading
import time
from collections.abc import Callable, Generator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext, redirect_stderr, redirect_stdout, suppress
from functools import partial
from multiprocessing import parent_process
from typing import Any, Protocol

from ansible import constants as C
from ansible.utils.display import Display

from ...module_utils._config.values import total_loop_duration_seconds
from ...module_utils._io.lazy_imports import load_code_for_loops
from ...module_utils._io.sharing import share_instances
from ...module_utils._io.signals import cancel_threads_on_signal
from ...module_utils._module import Command, CommandRequest, CommandResult, execute_command
from .child_process import ChildProcess, Send
from .interruption import forward_interrupts_to_runner
lazy from ...module_utils._kubernetes.shared_watches import share_watches
lazy from .._monitor.loop_reporter import LoopReporter
lazy from .loop_supervisor import SupervisedLoop, supervise_loops  # this loads the reconciler and the state

_MAX_THREADS = 100
"""The maximum number of concurrent single runs. Loops are not limited, because they must all run at once."""
_MAX_OPEN_FILES = 65536
_OPEN_FILES_PER_RUN = 32
"""An estimate of one file per member, plus a few for the event loop and the state directory."""
_POLL_SECONDS = 0.5
_SLICE_SECONDS = 0.005
_MAX_SLICES = 6
"""The number of time slices for which one run may delay the start of the next."""

# In the runner, as in each of Ansible's workers, collecting the objects of the parent would copy their memory pages.
os.register_at_fork(after_in_child=gc.freeze)


class Dispatcher(Protocol):
    """Delivers a loop's events to its hook, in a thread beside the loop."""

    def start(self, observer: LoopReporter | None) -> None: ...

    def execute_loop(self, command: Command, request: CommandRequest) -> CommandResult: ...

    def end_soon(self, is_interrupted: bool) -> bool: ...


def run_topologies(
    command: Command,
    requests: Mapping[str, CommandRequest],
    directory: str,
    events: AbstractContextManager[Any],
    restart_loops: bool = False,
    dispatchers: Mapping[str, Dispatcher] | None = None,
) -> dict[str, dict[str, Any]]:
    """Run a module's logic for all topologies in a child process, and return the results, keyed like ``requests``.

    :param directory: where relative paths start.
    :param events: a context manager that prints events during the runs. It starts a thread, so it is entered after the
        fork.
    :param restart_loops: whether a loop that fails is started again until its duration is over.
    :param dispatchers: run the hook ``on_event`` beside the loops. They are keyed like ``requests``.
    """
    if any(map(_is_loop_request, requests.values())):
        load_code_for_loops()  # this process prints the loops' events and results, perhaps after an upgrade
    with tempfile.TemporaryDirectory(dir=C.DEFAULT_LOCAL_TMP) as scratch:

        def run_worker(send: Send) -> None:
            os.chdir(directory)
            # The kubernetes client writes keys to temporary files. Its atexit handler does not run in a fork.
            tempfile.tempdir = scratch
            with open(os.devnull, "w", encoding="utf-8") as null, redirect_stdout(null), redirect_stderr(null):
                run_in_threads(command, requests, send, restart_loops, dispatchers)

        child = ChildProcess(run_worker)
        with child, events, forward_interrupts_to_runner():
            results = dict(child.iter_results())
    lost = (
        f"the runner process was ended by {child.killed_by or 'an error'} before this run finished. It is safe to run"
        " again. If the system ran out of memory, add memory or select fewer topologies with --limit"
    )
    return {key: results.get(key) or _failed_result(request, lost) for key, request in requests.items()}


def run_in_threads(
    command: Command,
    requests: Mapping[str, CommandRequest],
    send: Send,
    restart_loops: bool = False,
    dispatchers: Mapping[str, Dispatcher] | None = None,
) -> None:
    """Run the command for each request, and send each result as soon as it is ready."""
    loops = {key: request for key, request in requests.items() if _is_loop_request(request)}
    has_loops, hooks = bool(loops), dispatchers or {}
    open_files = _raise_open_files_limit()
    limit = len(requests) if has_loops else max(1, min(_MAX_THREADS, open_files // _OPEN_FILES_PER_RUN))
    with (
        supervise_loops(loops, restart_loops) if has_loops else nullcontext({}) as supervised,
        share_instances(),
        share_watches() if has_loops and len(requests) > 1 else nullcontext(),
        cancel_threads_on_signal() as is_interrupted,
        _dispatch_events(hooks, supervised, is_interrupted),
    ):
        reporters = {key: loop.reporter for key, loop in supervised.items() if loop.reporter}

        def run_request(
            request: CommandRequest, loop: SupervisedLoop | None, hook: Dispatcher | None
        ) -> dict[str, Any]:
            run = partial(hook.execute_loop if hook else execute_command, command)
            if is_interrupted():
                return _failed_result(request, "interrupted before the run started")
            return task_result(request, loop.run(run, is_interrupted) if loop else run(request))

        def run_worker(key: str, request: CommandRequest) -> None:
            send(key, run_request(request, supervised.get(key), hooks.get(key)))
            if key in reporters:
                reporters[key].record_end()

        threads, without_thread = _RunThreads(), []
        for key, request in requests.items():
            threads.wait_until_at_most(limit - 1)
            try:
                threads.start(partial(run_worker, key, request))
            except RuntimeError as error:
                if restart_loops and _is_loop_request(request):
                    advice = "Raise the process or memory limit, or select fewer topologies"
                    problem = f"a thread for the reconciliation loop could not start: {error}. {advice}"
                    supervised[key].report_failed_start(problem)
                    send(key, _failed_result(request, problem))
                else:
                    without_thread.append((key, request))
                    limit = limit if has_loops else max(1, len(threads.running))
        threads.wait_until_at_most(0, lambda: sum(reporter.is_stuck for reporter in reporters.values()))
        for key, reporter in reporters.items():
            if reporter.is_stuck:
                send(key, _failed_result(requests[key], f"{reporter.hang}, and could not be cancelled"))
        for key, request in without_thread:
            run_worker(key, request)


def task_result(request: CommandRequest, done: CommandResult) -> dict[str, Any]:
    """Return a command's result as Ansible expects it, with secrets masked."""
    values, warnings = done.returned
    result: dict[str, Any] = request.mask_secrets(values)
    if warnings:
        result["warnings"] = [str(request.mask_secrets(warning)) for warning in warnings]
    return result if done.problem is None else {**result, **_failed_result(request, done.problem)}


def print_debug_log(result: dict[str, Any]) -> None:
    """Move the debug log from a result to the terminal, where its lines are easier to read."""
    if lines := result.pop("debug_log", None):
        Display().vvv("\n".join(lines))


def _failed_result(request: CommandRequest, problem: str) -> dict[str, Any]:
    return {"failed": True, "msg": request.format_failure(problem)}


def _is_loop_request(request: CommandRequest) -> bool:
    return total_loop_duration_seconds(request.params.get("duration")) > 0 and not request.check_mode


class _RunThreads:
    """The threads of the current runs. If the parent process exits first, the runs are stopped with SIGTERM."""

    def __init__(self) -> None:
        worker = parent_process()
        self._parent = worker.pid if worker else os.getppid()
        self.running: list[threading.Thread] = []

    def start(self, work: Callable[[], None]) -> None:
        """Start a run, and return once it has ended or the process has CPU time to spare.

        Only one thread executes Python at a time, and runs that compete for the interpreter waste CPU time.
        """
        thread = threading.Thread(target=work)
        thread.start()
        self.running.append(thread)
        for _slice in range(_MAX_SLICES):
            used = time.process_time()
            self._join(thread, _SLICE_SECONDS)
            if not thread.is_alive() or time.process_time() - used < _SLICE_SECONDS / 2:
                return

    def wait_until_at_most(self, count: int, count_stuck: Callable[[], int] = int) -> None:
        """Wait until at most ``count`` threads run, apart from those that are stuck and will never end."""
        while len(self.running) > count + count_stuck():
            # Only the main thread runs signal handlers, and a signal delivered to another thread does not wake it.
            self._join(self.running[0], _SLICE_SECONDS if count else _POLL_SECONDS)

    def _join(self, thread: threading.Thread, seconds: float) -> None:
        thread.join(seconds)
        self.running = [one for one in self.running if one.is_alive()]
        if os.getppid() != self._parent:
            self._parent = os.getppid()
            os.kill(os.getpid(), signal.SIGTERM)


@contextmanager
def _dispatch_events(
    dispatchers: Mapping[str, Dispatcher], loops: Mapping[str, SupervisedLoop], is_interrupted: Callable[[], bool]
) -> Generator[None]:
    """Deliver events during the block, and afterwards until the last are delivered or their time is over."""
    for key, one in dispatchers.items():
        one.start(loops[key].reporter if key in loops else None)
    yield
    while sum(one.end_soon(is_interrupted()) for one in dispatchers.values()):
        time.sleep(_SLICE_SECONDS * 10)


def _raise_open_files_limit() -> int:
    """Raise the soft limit on open files (often 1,024) and return it. Each queried member needs one descriptor."""
    with suppress(OSError, ValueError):
        _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, _MAX_OPEN_FILES) if hard > 0 else _MAX_OPEN_FILES, hard))
    return resource.getrlimit(resource.RLIMIT_NOFILE)[0]
