# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a module for many topologies in one process: each in a thread, with an event loop of its own.

What waits for one that hangs is its own thread. So each has its own verdict, failure, time-outs and memory.
"""

from __future__ import annotations

import errno
import os
import re
import resource
import signal
import sys
import threading
from collections import deque
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from multiprocessing import parent_process
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleError, AnsibleValueOmittedError
from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import sharing
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, Request
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.signals import ending_threads
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.in_process import (
    given_by,
    is_this_python,
    result_of,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.loop_among_others import (
    loop_seconds,
    result_of_loop,
    tell_failure,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.process_of_runs import HandOver
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.variables import OWN, check_variables

_AT_ONCE = 100
"""The most single runs side by side. Loops have to run all at once."""
_FILES = 65536
_FILES_OF_ONE = 32
"""The open files that are counted for a single run: one for each member, and a few for its event loop and memory."""
_EVERY = 0.5
_NO_ROOM = ("can't start new thread", "unexpected MemoryError", os.strerror(errno.EMFILE))
"""What a run says where the system allows its process no more."""
_TROUBLE = ("msg", "reasons", "unreachable_nodes", "warnings")
"""The parts of a result that say what did not work."""
_TASKS = re.compile("topology_(facts|.+_tasks)")
FILE_OF = {
    "joined": "on_join",
    "left": "on_leave",
    "verdict_changed": "on_verdict",
    "awaiting_start": "on_awaiting_start",
}
"""Which option names the task file for an event, or for what was refused. The role has the same."""


def needs_role(variables: Mapping[str, Any], becomes: bool, changes: bool) -> bool:
    """Whether a topology is for the role ``converge``, which has its tasks in the place of a driver, and runs where its
    host says.

    :param variables: those of its host.
    :param becomes: whether tasks become another user unless their host says otherwise.
    :param changes: whether the cluster may be changed, which the task files of events are told.
    """
    try:
        return (
            variables.get("ansible_connection", C.config.get_config_value("DEFAULT_TRANSPORT")) != "local"
            or bool(variables.get("ansible_become", becomes))
            or not is_this_python(str(variables.get("ansible_python_interpreter")))
            # It kills a forked process that asks it for a proxy
            or sys.platform == "darwin"
            or any(_TASKS.fullmatch(name) and variables[name] for name in variables)
            or changes
            and not all(map(os.path.isfile, _files_of_events(variables)))
            or loops(variables)
            and bool(variables.get("topology_on_awaiting_start"))
        )
    except (AnsibleError, TypeError):
        # The role says what is wrong with it.
        return True


def _files_of_events(variables: Mapping[str, Any]) -> list[str]:
    """Those task files that its events call, wherever they should be."""
    directory = variables.get("topology_directory") or variables.get("playbook_dir", "")
    named = [variables.get(f"topology_{option}") for option in FILE_OF.values()]
    return [os.path.join(directory, os.path.expanduser(name)) for name in named if name]


def has_to_tell(result: Mapping[str, Any], variables: Mapping[str, Any]) -> bool:
    """Whether the role has to call a task file for what has happened."""
    happened = {event["event"] for event in result.get("events", ())}
    happened |= {refusal["reason"] for refusal in result.get("refused", ())}
    return any(variables.get(f"topology_{FILE_OF[name]}") for name in happened & FILE_OF.keys())


def loops(variables: Mapping[str, Any]) -> bool:
    """Whether a topology is watched for a time."""
    try:
        return loop_seconds(variables.get("topology_duration")) > 0
    except AnsibleError:
        return False


def refusal_of(host: str, variables: Mapping[str, Any]) -> dict[str, Any] | None:
    """The result of a topology that loops and that the role would refuse, None if it would not.

    :param variables: those of its host, and of the role.
    """
    try:
        # There is no need of forks here.
        none = ("", variables["__converge_lacks_forks"])
        problems = "; ".join(problem for problem in variables["__converge_problems"] if problem not in none)
    except AnsibleError as error:
        problems = str(error)
    return {"failed": True, "msg": f"topology {host!r}: {problems}"} if problems else None


def lost_by(killer: str, request: Request) -> dict[str, Any]:
    """The result of a run whose process was killed.

    :param killer: the name of the signal.
    """
    advice = (
        "running again is safe. A system that is out of memory does this: give it more, or choose fewer with --limit"
    )
    return {
        "failed": True,
        "msg": request.failure(f"{killer} ended the process of all runs before this one was over; {advice}"),
    }


def arguments_of(host: str, variables: Mapping[str, Any], spec: Mapping[str, Any]) -> dict[str, Any]:
    """Those that the host's own variables give.

    :param variables: what they give is templated as it is read.
    :raises ValueError: they are wrong.
    """
    problem = variables.get("topology_problem") or check_variables(
        f"topology {host!r}", variables, lambda: variables.get(OWN)
    )
    if problem:
        raise ValueError(problem)

    def value_of(name: str) -> Any:
        try:
            return variables[name]
        except AnsibleValueOmittedError:
            raise
        except AnsibleError as error:
            raise ValueError(f"{name.removeprefix('topology_')}: {error}") from error

    return given_by(host, variables, spec, value_of)


def run_together(command: Command, requests: Mapping[str, Request], hand_over: HandOver) -> None:
    """Run the command for each request, side by side.

    :param hand_over: takes what the module would have returned. It gets nothing for a single run that lacked a thread,
        memory or open files: it needs a process of its own.
    """
    worker = parent_process()
    all_at_once = any(loop_seconds(request.params.get("duration")) for request in requests.values())
    files = _allow_files()
    workers = len(requests) if all_at_once else max(1, min(_AT_ONCE, files // _FILES_OF_ONE))
    at_first, later = list(requests.items())[:workers], deque(list(requests.items())[workers:])
    with sharing(), _shared_watches(all_at_once), ending_threads() as is_over:

        def one(name: str, request: Request) -> None:
            if is_over():
                hand_over(name, {"failed": True, "msg": request.failure("interrupted before it began")})
            elif loop_seconds(request.params.get("duration")) and not request.check_mode:
                hand_over(name, result_of_loop(command, request, is_over))
            else:
                result = result_of(command, request)
                if not _lacked_room(result):
                    hand_over(name, result)

        def one_after_the_other(name: str, request: Request) -> None:
            one(name, request)
            with suppress(IndexError):
                while True:
                    one(*later.popleft())

        threads = []
        for name, request in at_first:
            thread = threading.Thread(target=one_after_the_other, args=(name, request))
            try:
                thread.start()
            except RuntimeError as error:
                if all_at_once:
                    _refuse_loop(name, request, str(error), hand_over)
            else:
                threads.append(thread)
        _wait_for(threads, worker.pid if worker else os.getppid())


def _lacked_room(result: Mapping[str, Any]) -> bool:
    """Whether a run has to be made again. One that changed something has events that a second one would lack."""
    return not result.get("changed") and any(sign in str(result.get(part)) for part in _TROUBLE for sign in _NO_ROOM)


def _refuse_loop(name: str, request: Request, problem: str, hand_over: HandOver) -> None:
    message = request.failure(f"{problem} for its loop: allow more processes or memory, or choose fewer topologies")
    tell_failure(request.params["events_file"], request.params["topology"], message, is_final=True)
    hand_over(name, {"failed": True, "msg": message})


def _wait_for(threads: Sequence[threading.Thread], parent: int | None) -> None:
    """Wait for their end, and ask them for it if the parent of this process is gone."""
    for thread in threads:
        while thread.is_alive():
            # A signal that another thread received does not wake the main one, which alone can handle it.
            thread.join(_EVERY)
            if os.getppid() != parent:
                parent = os.getppid()
                os.kill(os.getpid(), signal.SIGTERM)


def _shared_watches(is_needed: bool) -> AbstractContextManager[None]:
    if not is_needed:
        return nullcontext()
    # Loaded only here, since single runs are over in less time
    from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.shared_watches import shared_watches

    return shared_watches()


def _allow_files() -> int:
    """Each member that is asked takes an open file, and many systems allow 1,024 unless told.

    :returns: how many this process may have now.
    """
    with suppress(OSError, ValueError):
        _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, _FILES) if hard > 0 else _FILES, hard))
    return resource.getrlimit(resource.RLIMIT_NOFILE)[0]


def diffs_of(results: Mapping[str, Mapping[str, Any]]) -> list[dict[str, Any]]:
    """What changed, each part under the name of its topology."""
    headers = ("before_header", "after_header")
    return [
        {**result["diff"], **dict.fromkeys(headers, name)}
        for name, result in results.items()
        if result.get("changed") and "diff" in result
    ]


def warnings_of(results: Sequence[dict[str, Any]]) -> list[str]:
    """Take the warnings out of the results: Ansible shows those of a task, and not those deeper in its result."""
    return [warning for result in results for warning in result.pop("warnings", ())]
