# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject seeded random faults into real clusters. ``soak.py`` lists what is checked, and ``steps.py`` the faults.

With --ordinary, the steps are the events of ordinary life: see ``ordinary/life.py`` and ``ordinary/events.py``.
Patroni and Galera have their own steps and checks: see ``databases/base.py``.

Each seed runs in network, mount and PID namespaces of its own. When its first process ends, for whatever reason, the
kernel ends its servers and removes their networks and disks. Only the logs in .build/soak stay.
"""

import argparse
import logging
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

from tests.harness.ansible.background import stat_of
from tests.harness.paths import ROOT
from tests.soak.databases.base import DatabaseSoak
from tests.soak.databases.galera import GaleraSoak
from tests.soak.databases.patroni import PatroniSoak
from tests.soak.ordinary.events import generate_events, parse_events
from tests.soak.ordinary.figures import Figures, add_up, find_added_losses, load_figures
from tests.soak.ordinary.life import FailedStep
from tests.soak.ordinary.mesh_life import MeshLife
from tests.soak.ordinary.settings import CONTROLLERS, NUMBERS, SETUPS, SOURCES, Settings, choose_settings, parse_setting
from tests.soak.ordinary.sources import KUBERNETES_PACKAGE
from tests.soak.ordinary.table_life import TableLife
from tests.soak.soak import Soak, Violation
from tests.soak.steps import format_steps, generate_steps, parse_steps
from tests.soak.systems.base import System
from tests.soak.systems.erlang import Erlang
from tests.soak.systems.etcd import Etcd
from tests.soak.systems.rabbitmq import RabbitMQ
from tests.soak.systems.redis_cluster import RedisCluster, Valkey

DATABASES = {"galera": GaleraSoak, "patroni": PatroniSoak}
SYSTEMS = {"erlang": Erlang, "etcd": Etcd, "rabbitmq": RabbitMQ, "redis_cluster": RedisCluster, "valkey": Valkey}
SYSTEMS |= DATABASES
_NAMESPACES = ["--net", "--mount", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child"]
_MOST_STEPS = 500
"""A seed has addresses for 254 servers, and about one step in six needs a new one."""


class _Seed(NamedTuple):
    """A seed of one system, in one set-up. ``settings``: None unless the soak is ordinary."""

    system: str
    number: int
    settings: Settings | None

    @property
    def logs(self) -> Path:
        name = f"ordinary-{self.number}-{self.settings.setup}" if self.settings else self.number
        return ROOT / ".build" / "soak" / f"{self.system}-{name}"

    def __str__(self) -> str:
        own = self.settings
        mode = own and (f"{own.setup}, {own.controller}, {own.source}" if own.has_controller else own.setup)
        return f"{self.system} seed {self.number}{f' ({mode})' if mode else ''}"


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/soak", description=__doc__)
    parser.add_argument("systems", nargs="+", choices=SYSTEMS)
    parser.add_argument("--seeds", nargs="+", type=int, default=[1], help="each chooses settings and steps")
    parser.add_argument("--steps", type=int, default=25, help="for each seed (default: %(default)s)")
    parser.add_argument("--replay", help="perform these steps in place of random ones")
    parser.add_argument("--api", action="store_true", help="keep the state in kube-apiserver, which must be on PATH")
    parser.add_argument("--jobs", type=int, default=4, help="seeds that run side by side (default: %(default)s)")
    parser.add_argument("--timeout", type=int, default=1800, help="seconds after which a seed fails (%(default)s)")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    ordinary = parser.add_argument_group("ordinary life", "The seed chooses each setting that is not given.")
    ordinary.add_argument("--ordinary", action="store_true", help="perform only events that need no person")
    ordinary.add_argument("--controller", choices=CONTROLLERS)
    ordinary.add_argument("--source", choices=SOURCES)
    ordinary.add_argument("--setups", nargs="+", choices=SETUPS, default=["us"], help="run each Erlang seed in these")
    ordinary.add_argument("--keep-going", action="store_true", help="report a failed step, and perform the next")
    names = ", ".join(NUMBERS)
    ordinary.add_argument("--set", nargs="+", type=parse_setting, default=[], metavar="NAME=NUMBER", help=names)
    arguments = parser.parse_args()
    if arguments.api if arguments.ordinary else arguments.controller or arguments.source or arguments.set:
        parser.error("--controller, --source and --set need --ordinary, and --api cannot be combined with it")
    if (arguments.api or arguments.ordinary) and DATABASES.keys() & set(arguments.systems):
        parser.error("--api and --ordinary do not apply to galera and patroni, which converge never changes")
    can_poll = arguments.ordinary and arguments.systems == ["erlang"] and arguments.source != "project"
    if arguments.setups != ["us"] and not can_poll:
        parser.error("--setups needs erlang and --ordinary, and cannot be combined with --source project")
    try:
        for system in arguments.systems:
            _parse_replay(system, arguments)
    except ValueError as error:
        parser.error(f"--replay: {error}")
    if not 1 <= arguments.steps <= _MOST_STEPS:
        parser.error(f"--steps must be between 1 and {_MOST_STEPS}")
    return arguments


def main() -> int:
    arguments = _parse_arguments()
    given = {"controller": arguments.controller, "source": arguments.source, **dict(arguments.set)}
    seeds = [
        _Seed(system, seed, choose_settings(system, seed, {**given, "setup": setup}) if arguments.ordinary else None)
        for seed in arguments.seeds
        for system in arguments.systems
        for setup in arguments.setups
    ]
    if arguments.inside:
        return _run_seed(seeds[0], arguments)

    signal.signal(signal.SIGINT, signal.SIG_DFL)  # the seeds end with this process
    for prefix in {tuple(_with_packages(one)) for one in seeds}:
        subprocess.run([*prefix, "true"], check=True)  # installs them once, before the seeds start
    with ThreadPoolExecutor(arguments.jobs) as threads:
        codes = list(threads.map(lambda one: _run_in_namespaces(one, arguments), seeds))
    figures = {one: own for one in seeds if (own := load_figures(one.logs))}
    if len(figures) > 1:
        _print_totals(figures)
    worse = _compare_setups(figures)
    failed = [str(one) for one, code in zip(seeds, codes, strict=True) if code or one in worse]
    print(f"failed seeds: {', '.join(failed)}" if failed else f"all {len(seeds)} seeds passed")
    return bool(failed)


def _print_totals(figures: dict[_Seed, Figures]) -> None:
    groups: dict[str, dict[int, Figures]] = {}
    for (_system, number, settings), own in figures.items():
        assert settings
        name = f"{settings.setup}, {settings.controller}" if settings.has_controller else settings.setup
        groups.setdefault(name, {})[number] = own
    for name, by_seed in groups.items():
        print(f"total ({name}) of the seeds {' '.join(map(str, by_seed))}: {add_up(by_seed)}")


def _compare_setups(figures: dict[_Seed, Figures]) -> set[_Seed]:
    """Print and return the seeds that lost state in the set-up ``both`` which the poller alone kept."""
    alone = {one.number: own for one, own in figures.items() if one.settings and one.settings.setup == "poller"}
    worse = set()
    for one, own in figures.items():
        if one.settings and one.settings.setup == "both" and one.number in alone:
            for problem in find_added_losses(alone[one.number], own):
                print(f"{one} FAILED: {problem}\nLogs: {one.logs}")
                worse.add(one)
    return worse


def _parse_replay(system: str, arguments: argparse.Namespace) -> list[Any]:
    text = arguments.replay or ""
    if system in DATABASES:
        return DATABASES[system].parse_steps(text)
    return parse_events(text, system) if arguments.ordinary else parse_steps(text)


def _generate_steps(name: str, system: Any, settings: Settings | None, arguments: argparse.Namespace) -> list[Any]:
    (seed,) = arguments.seeds
    if settings:
        return generate_events(name, seed, arguments.steps, settings)
    if isinstance(system, DatabaseSoak):
        return system.generate_steps(seed, arguments.steps)
    sizes = system.most_servers, system.fewest_servers
    return generate_steps(seed, arguments.steps, *sizes, arguments.api, system.rebalances)


def _with_packages(one: _Seed) -> list[str]:
    """Return the prefix that runs a command with the seed's servers on the PATH."""
    system, _number, settings = one
    packages = SYSTEMS[system].package, KUBERNETES_PACKAGE if settings and settings.source == "kubernetes" else ""
    return [word for package in packages if package for word in (str(ROOT / "scripts" / "with-conda"), package)]


def _processor_time() -> float:
    """Return the seconds of CPU time that the processes of this seed have used."""
    ticks = sum(int(word) for process in Path("/proc").glob("[0-9]*") for word in stat_of(int(process.name))[11:15])
    return ticks / os.sysconf("SC_CLK_TCK")


def _run_in_namespaces(one: _Seed, arguments: argparse.Namespace) -> int:
    system, seed, settings = one
    shutil.rmtree(one.logs, ignore_errors=True)
    unshare = ["setpriv", "--pdeathsig", "KILL", "unshare", *(["--map-root-user"] if os.getuid() else []), *_NAMESPACES]
    options = [f"--seeds={seed}", f"--steps={arguments.steps}", f"--timeout={arguments.timeout}"]
    options += [f"--replay={arguments.replay}"] if arguments.replay else []
    options += ["--api"] if arguments.api else []
    options += ["--keep-going"] if arguments.keep_going else []
    options += settings.arguments if settings else []
    prefix = [*_with_packages(one), *unshare]
    command = [*prefix, sys.executable, "-m", "tests.soak", system, "--inside", *options]
    environment = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
    return subprocess.run(command, env=environment, check=False, start_new_session=True).returncode


def _create_soak(
    system: System | DatabaseSoak, settings: Settings | None, uses_api: bool, logs: Path, log: Callable[[str], None]
) -> Soak | MeshLife | TableLife | DatabaseSoak:
    disks = Path("/run")
    if isinstance(system, DatabaseSoak):
        return system.prepare(disks, logs, log)
    if settings and isinstance(system, Erlang):
        return MeshLife(settings, disks, logs, log)
    if settings:
        return TableLife(system, settings, disks, logs, log)
    soak = Soak(system, disks, logs, log)
    if uses_api:
        soak.keep_state_in_kubernetes()
    return soak


def _run_seed(one: _Seed, arguments: argparse.Namespace) -> int:
    """Run one seed as the first process of its namespaces."""
    if os.getpid() != 1:
        sys.exit("--inside changes the network and the mounts, so it needs the namespaces that scripts/soak creates")
    (name, seed, settings), logs = one, one.logs
    system = SYSTEMS[name](seed)
    steps = _parse_replay(name, arguments) or _generate_steps(name, system, settings, arguments)
    logs.mkdir(parents=True)
    logging.basicConfig(filename=logs / "client.log")
    subprocess.run(["mount", "-t", "tmpfs", "soak", "/run"], check=True)
    os.environ["TMPDIR"] = "/run"
    socket.sethostname("localhost")

    def log(text: str) -> None:
        with (logs / "steps.log").open("a") as file:
            print(time.strftime("%H:%M:%S"), text, file=file)

    def time_out(*_signal: object) -> None:
        raise SystemExit(f"the seed took more than {arguments.timeout} s")

    def report_failure(problem: str, *history: str) -> None:
        replay = f"scripts/soak {name} --seeds {seed} --replay {shlex.quote(format_steps(steps[: max(begun, 1)]))}"
        replay += " --api" if arguments.api else ""
        replay += f" {shlex.join(settings.arguments)}" if settings else ""
        headline = f"{one} FAILED in step {begun}: {problem}"
        details = f"Settings: {system.settings}", f"Logs: {logs}", f"Replay: {replay}"
        print("\n".join([*history, headline, *details]), flush=True)

    signal.signal(signal.SIGALRM, time_out)
    signal.alarm(arguments.timeout)
    start, begun, code, soak = time.monotonic(), 0, 0, None
    try:
        log(f"settings: {system.settings} {settings or ''}")
        soak = _create_soak(system, settings, arguments.api, logs, log)
        soak.start()
        for begun, step in enumerate(steps, start=1):
            log(f"step {begun}: {step}")
            try:
                soak.perform(step)
            except FailedStep as failure:
                if not arguments.keep_going:
                    raise
                code = 1
                report_failure(str(failure))
        if not isinstance(soak, Soak):
            soak.finish()
        seconds = f"{time.monotonic() - start:.0f} s ({_processor_time():.0f} s of CPU)"
        print(f"{one} {'ended' if code else 'passed'} in {seconds}: {soak.summary()}", flush=True)
    except (Exception, SystemExit) as error:
        code = 1
        problem = str(error) if isinstance(error, (Violation, SystemExit)) else traceback.format_exc()
        history = (logs / "steps.log").read_text().splitlines()[-30:] if (logs / "steps.log").exists() else []
        report_failure(problem, *history)
        if isinstance(soak, MeshLife):
            print(f"Until then: {soak.summary()}", flush=True)
    if isinstance(soak, MeshLife):
        soak.figures().save(logs)
    os._exit(code)  # without waiting for the threads of the client and the source


if __name__ == "__main__":
    sys.exit(main())
