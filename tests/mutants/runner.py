# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pytest plugin that collects the tests once, and then forks a process for each mutant.

Starting pytest takes far longer than most mutants need to fail a test. The forked process replaces the code of the
loaded functions, so no file is changed.
"""

import gc
import importlib
import multiprocessing
import os
import signal
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from multiprocessing.connection import Connection, wait
from pathlib import Path
from types import CodeType, FunctionType

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.lazy_imports import load_code_for_loops
from hypothesis import Phase, settings

from .mutant import Mutant

KILLED, HUNG, SURVIVED = "killed", "hung", "survived"
_FORK = multiprocessing.get_context("fork")
_BLOCKED_SECONDS = 30


class Runner:
    def __init__(self, mutants: Sequence[Mutant], jobs: int, report: Callable[[Mutant, str], None]) -> None:
        self._mutants, self._jobs, self._report = mutants, jobs, report
        self._functions: dict[Path, list[FunctionType]] = {}
        self._tests_by_line: dict[tuple[Path, int], set[int]] = defaultdict(set)
        self._seconds: list[float] = []
        self._killers: dict[tuple[str, str], set[int]] = defaultdict(set)

    def pytest_sessionstart(self) -> None:
        quick = {"max_examples": 10, "phases": (Phase.explicit, Phase.generate), "database": None}
        settings.register_profile("mutants", settings.get_profile("busy"), **quick)
        settings.load_profile("mutants")

    def pytest_runtestloop(self, session: pytest.Session) -> bool | None:
        if session.testsfailed:
            return None  # pytest reports the errors of the collection
        self._session = session
        self._find_functions()
        load_code_for_loops()  # or each fork would import the code again
        gc.freeze()
        with tempfile.TemporaryDirectory() as self._scratch:
            print(f"Running {len(session.items)} tests on the original code", flush=True)
            baseline = _Child(self._scratch, self._run_original).result()
            if not isinstance(baseline, tuple):
                pytest.exit(f"The tests fail without a mutant: {baseline}", 2)
            self._seconds, self._tests_by_line = baseline
            self._run_mutants()
            self._check_killers()
        return True

    def _find_functions(self) -> None:
        paths = {}
        for path in {mutant.path for mutant in self._mutants}:
            name = ".".join(
                ("ansible_collections.selfheal.cluster", *Path(os.path.normpath(path)).with_suffix("").parts)
            )
            paths[importlib.import_module(name).__file__] = path
        for one in gc.get_objects():
            if type(one) is FunctionType and one.__code__.co_filename in paths:
                self._functions.setdefault(paths[one.__code__.co_filename], []).append(one)

    def _run_mutants(self) -> None:
        waiting = list(reversed(self._mutants))
        running: dict[Connection, tuple[Mutant, _Child]] = {}
        while waiting or running:
            while waiting and len(running) < self._jobs:
                mutant = waiting.pop()
                child = _Child(self._scratch, self._run_mutant, mutant)
                running[child.pipe] = mutant, child
            for pipe in wait(list(running)):
                mutant, child = running.pop(pipe)
                result = child.result()
                if isinstance(result, int):
                    self._killers[mutant.key[:2]].add(result)
                self._report(mutant, KILLED if isinstance(result, int) else result)

    def _check_killers(self) -> None:
        """Stop if a test that killed a mutant also fails on the original code when no other test runs before it."""
        for index in sorted(set().union(*self._killers.values())):
            item = self._session.items[index]
            if _Child(self._scratch, self._passes, item, 600).result() is not True:
                pytest.exit(f"{item.nodeid} fails without a mutant if it runs alone", 2)

    def _run_original(self) -> tuple | str:
        """Return each test's CPU time and each line's tests, or the name of a test that fails."""
        monitoring, tool = sys.monitoring, sys.monitoring.COVERAGE_ID
        paths = {functions[0].__code__.co_filename: path for path, functions in self._functions.items()}

        def record(code: CodeType, line: int) -> object:
            self._tests_by_line[paths[code.co_filename], line].add(len(self._seconds))
            return monitoring.DISABLE

        monitoring.use_tool_id(tool, "mutants")
        monitoring.register_callback(tool, monitoring.events.LINE, record)
        for functions in self._functions.values():
            for code in (code for function in functions for code in _nested(function.__code__)):
                monitoring.set_local_events(tool, code, monitoring.events.LINE)
        for item in self._session.items:
            monitoring.restart_events()
            started = time.process_time()
            if not self._passes(item, seconds=600):
                return item.nodeid
            self._seconds.append(time.process_time() - started)
        return self._seconds, self._tests_by_line

    def _run_mutant(self, mutant: Mutant) -> int | str:
        """Return the index of the first test that fails. Tests that killed a mutant of the same function run first."""
        functions = self._functions[mutant.path]
        module = compile(mutant.source, functions[0].__code__.co_filename, "exec", dont_inherit=True)
        mutated = {(code.co_qualname, code.co_firstlineno): code for code in _nested(module)}
        is_applied = False
        for function in functions:
            code = function.__code__
            if f"{mutant.key.function}.".startswith(f"{code.co_qualname}."):
                new = mutated[code.co_qualname, code.co_firstlineno]
                # The closure must keep its size, even if the mutant no longer calls super().
                function.__code__ = new.replace(co_freevars=code.co_freevars)
                is_applied = True
        assert is_applied, f"{mutant.key.function} is not loaded"
        tests = set().union(*(self._tests_by_line[mutant.path, line] for line in mutant.lines))
        killers = self._killers[mutant.key[:2]]
        for index in sorted(tests, key=lambda index: self._seconds[index] / (100 if index in killers else 1)):
            if not self._passes(self._session.items[index], seconds=2 + 5 * self._seconds[index]):
                return index
        return SURVIVED

    def _passes(self, item: pytest.Item, seconds: float) -> bool:
        """Run a test for at most so many seconds of CPU time. A busy machine must not kill a mutant by chance."""
        signal.setitimer(signal.ITIMER_PROF, seconds)
        signal.setitimer(signal.ITIMER_REAL, seconds + _BLOCKED_SECONDS)
        item.ihook.pytest_runtest_protocol(item=item, nextitem=None)
        return not self._session.testsfailed


class _Child:
    """A forked process that calls one function, with a temporary directory of its own and no output."""

    def __init__(self, scratch: str, function: Callable, *arguments: object) -> None:
        self.pipe, sender = _FORK.Pipe(duplex=False)
        self._directory = tempfile.TemporaryDirectory(dir=scratch)
        self._process = _FORK.Process(target=self._run, args=(sender, function, arguments))
        self._process.start()
        sender.close()

    def _run(self, sender: Connection, function: Callable, arguments: tuple) -> None:
        tempfile.tempdir = self._directory.name
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
        sender.send(function(*arguments))
        os._exit(0)  # a mutant may have left threads that never end

    def result(self) -> object:
        try:
            return self.pipe.recv()
        except EOFError:
            self._process.join()
            if self._process.exitcode not in (-signal.SIGPROF, -signal.SIGALRM):
                pytest.exit(f"A test process ended with the code {self._process.exitcode}", 2)
            return HUNG
        finally:
            self._process.kill()
            self._process.join()
            self.pipe.close()
            self._directory.cleanup()


def _nested(code: CodeType) -> Iterator[CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _nested(constant)
