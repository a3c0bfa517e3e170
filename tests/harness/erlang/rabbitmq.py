# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real RabbitMQ nodes on loopback, each with an address and a database of its own.

    with rabbits(2) as nodes:                     # app@127.x.y.1 and app@127.x.y.2, each a cluster of its own
        nodes[1].join(nodes[0])                   # nodes[1] gives up what it holds and joins nodes[0]
        nodes[0].partitions(), nodes[0].members()
        nodes[0].peers(), nodes[0].downs()        # all that a Beam can do

RabbitMQ is started as Debian's rabbitmq-server does it, with ``erl``, its own boot module and the package's plugins
directory, and not as the package's service. It listens for clients on AMQP's own port, see ``amqp``, and for
Erlang's distribution on one fixed port, without an epmd.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, join, start_nodes, write_cookie
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.waiting import wait_until

AMQP = 5672
_STARTS = 120
"""Seconds for one node on a busy machine; some 6 on an idle one."""
_MOST = 5
"""Nodes that one test takes."""


class Rabbit(Beam):
    """One node, without any data of an earlier one at this address.

    Its ``prevent_overlapping_partitions`` is false, as the package's start script has it.
    """

    def __init__(self, address: str, home: Path, port: int) -> None:
        name = f"{BASENAME}@{address}"
        directory = home / address
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        self.home = home
        configuration = directory / "rabbitmq.conf"
        configuration.write_text(f"listeners.tcp.1 = {address}:{AMQP}\nlog.console = false\nlog.file.level = warning\n")
        plugins = _plugins()
        environment = {
            "ERL_LIBS": plugins,
            "RABBITMQ_NODENAME": name,
            "RABBITMQ_USE_LONGNAME": "true",
            "RABBITMQ_PLUGINS_DIR": plugins,
            "RABBITMQ_ENABLED_PLUGINS": "",
            "RABBITMQ_ENABLED_PLUGINS_FILE": directory / "enabled_plugins",
            "RABBITMQ_CONFIG_FILE": configuration,
            "RABBITMQ_CONF_ENV_FILE": directory / "none.conf",
            "RABBITMQ_GENERATED_CONFIG_DIR": directory / "generated",
            "RABBITMQ_MNESIA_DIR": directory / "database",
            "RABBITMQ_LOG_BASE": directory,
            "RABBITMQ_PID_FILE": directory / "pid",
            "ERL_ZFLAGS": "-start_epmd false",  # of a node that RabbitMQ starts only to have an epmd
        }
        arguments = [word for key, value in environment.items() for word in ("-env", key, str(value))]
        arguments += ["-boot", "start_sasl", "-syslog", "logger", "[]", "-syslog", "syslog_error_logger", "false"]
        arguments += ["-s", "rabbit", "boot"]
        super().__init__(name, address, home, port=port, pop=False, arguments=arguments)

    def wait_ready(self, timeout: float = _STARTS) -> None:
        super().wait_ready(timeout)
        wait_until(lambda: self.eval("rabbit:is_running()") == "true", timeout, f"RabbitMQ on {self.name}")
        assert not (os.environ.get("TEST_KHEPRI") and self.keeps_mnesia()), "this RabbitMQ does not start with Khepri"

    def join(self, member: Rabbit) -> None:
        if self._is_newer():
            assert self.eval(f"rabbit_db_cluster:join('{member.name}', disc)", 60) == "ok"
            return
        self.stop_app()
        assert self.eval(f"rabbit_mnesia:join_cluster('{member.name}', disc)", 60) == "ok"
        self.start_app()

    def rest(self) -> None:
        """Leave everyone alone until :meth:`renew`. One that cannot is killed."""
        self._or_kill("[exit(P, kill) || P <- [whereis(holder)], is_pid(P)], rabbit:stop()")

    def lose_links(self) -> None:
        """Lose all links."""
        self._or_kill("[erlang:disconnect_node(N) || N <- nodes()]")

    def renew(self) -> None:
        """Be as if it had been started now: alone and without data. One that cannot is killed."""
        reset = "try rabbit_db:force_reset() catch error:undef -> rabbit_mnesia:force_reset() end"
        self._or_kill(f"ok = {reset}, ok = rabbit:start(), recorder ! forget, true = rabbit:is_running()")

    def runs(self) -> bool:
        """Whether it was not killed."""
        return self.process.poll() is None

    def _or_kill(self, expressions: str) -> None:
        if not self.runs():
            return
        self.thaw()
        try:
            # An earlier answer may still come, if somebody did not wait for it.
            done = self.eval(f"begin {expressions}, {{done, {id(expressions)}}} end", _STARTS)
        except RuntimeError as error:
            done = str(error)
        if done != f"{{done,{id(expressions)}}}":
            self.kill()

    def stop_app(self) -> None:
        """What ``rabbitmqctl stop_app`` does; the node goes on, with the application loaded."""
        self.eval("rabbit:stop()", 60)

    def start_app(self) -> None:
        self.eval("rabbit:start()", 60)

    def lose_virtual_host(self, name: str) -> None:
        """What a damaged message store does to it."""
        self.eval(f'begin {{ok, Top}} = rabbit_vhost_sup_sup:get_vhost_sup(<<"{name}">>), exit(Top, kill) end')
        is_up = f'rabbit_vhost_sup_sup:is_vhost_alive(<<"{name}">>)'
        wait_until(lambda: self.eval(is_up) == "false", 10, f"{name} to be down")

    def can_be_spared(self) -> bool:
        """By RabbitMQ's own check, for which a new copy of a stream counts some time after it runs."""
        check = "list_with_minimum_quorum_for_cli"
        modules = "[rabbit_upgrade_preparation, rabbit_quorum_queue]"
        return self.eval(f"(hd([M || M <- {modules}, erlang:function_exported(M, {check}, 0)])):{check}()") == "[]"

    def hold_streams(self) -> None:
        """Its copies of streams get nothing until :meth:`let_streams_go`."""
        copies = "[P || {_, P, _, _} <- supervisor:which_children(osiris_server_sup), is_pid(P)]"
        hold = "[erlang:suspend_process(P) || P <- Copies], receive go -> ok end"
        self.eval(f"begin Copies = {copies}, register(holder, spawn(fun() -> {hold} end)) end")

    def let_streams_go(self) -> None:
        self.eval("holder ! go")

    def start_shovel(self, queue: str) -> None:
        """From this queue to itself, as a client within this node that comes back by itself."""
        self.eval("rabbit:start_apps([rabbitmq_shovel])", 60)
        ends = {"src-uri": "amqp://", "dest-uri": "amqp://", "src-queue": queue, "dest-queue": queue}
        given = ", ".join(f'{{<<"{key}">>, <<"{value}">>}}' for key, value in ends.items())
        done = self.eval(f'rabbit_runtime_parameters:set(<<"/">>, <<"shovel">>, <<"own">>, [{given}], none)')
        assert done == "ok", done
        wait_until(self.shovels, 60, "the shovel")

    def shovels(self) -> bool:
        return self.eval("rabbit_direct:list_local()") != "[]"

    def stream_end(self) -> int:
        """The last offset of its only stream, -1 if it has none."""
        counters = "maps:values(osiris_counters:overview())"
        return int(
            self.eval(f"lists:max([-1 | [maps:get(offset, One) || One <- {counters}, is_map_key(offset, One)]])")
        )

    def queues(self) -> frozenset[str]:
        return self.names("[binary_to_atom(N) || {resource, _, _, N} <- rabbit_amqqueue:list_names()]")

    def wait_for_lock(self, name: str) -> None:
        """Until somebody holds this lock of ``global``. To try it would take it from who wants it."""
        is_held = f"ets:member(global_locks, {name})"
        self.eval(f"(fun Wait() -> case {is_held} of true -> ok; false -> timer:sleep(1), Wait() end end)()", 120)

    def members(self) -> frozenset[str]:
        """Who is in its member table."""
        return self.names("rabbit_nodes:list_members()" if self._is_newer() else "mnesia:system_info(db_nodes)")

    def keeps_mnesia(self) -> bool:
        """Whether its member table is in Mnesia, which is the default before RabbitMQ 4.2."""
        return self.eval("(catch rabbit_khepri:is_enabled()) =:= true") == "false"

    def has_applied_all_metadata(self) -> bool:
        """Whether this node has applied all that the Khepri leader has logged."""
        store = "{rabbitmq_metadata, node()}"
        applied = f"maps:get(last_applied, ra:key_metrics({store}))"
        return (
            self.eval(f"{applied} =:= maps:get(last_index, ra:key_metrics(element(3, ra:members({store}))))") == "true"
        )

    def copies(self, queue: str) -> frozenset[str]:
        """The nodes that have one of a quorum queue."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        return self.names(f"begin {found}, rabbit_quorum_queue:get_replicas(Q) end")

    def has_copy(self, queue: str) -> bool:
        """Whether its own copy of a quorum queue runs, and not only is listed."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        return self.eval(f"begin {found}, is_pid(whereis(element(1, amqqueue:get_pid(Q)))) end") == "true"

    def take_copy_off(self, queue: str, node: Rabbit) -> None:
        done = self.eval(f'rabbit_quorum_queue:delete_member(<<"/">>, <<"{queue}">>, \'{node.name}\')', 30)
        assert done == "ok", done

    def knows_leader(self, queue: str) -> bool:
        """Whether a quorum queue has one that runs."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        members = "ra:members([{Name, N} || N <- rabbit_quorum_queue:get_replicas(Q)])"
        return self.eval(f"begin {found}, {{Name, _}} = amqqueue:get_pid(Q), element(1, {members}) end", 30) == "ok"

    def partitions(self) -> frozenset[str]:
        """From whom it says that it was parted."""
        return self.names("rabbit_node_monitor:partitions()") if self.keeps_mnesia() else frozenset()

    def runs_alone(self) -> bool:
        """By its member table."""
        return self.names("mnesia:system_info(running_db_nodes)") == {self.name}

    def missing_functions(self, script: str) -> set[str]:
        """Return the functions that a generated script would call here, and that this release does not have."""
        checker = Path(__file__).with_name("missing_functions.erl")
        compiled = f'{{ok, Module, Code}} = compile:file("{checker}", [binary, warnings_as_errors])'
        load = f'begin {compiled}, code:load_binary(Module, "", Code) end'
        self.eval(f"erlang:module_loaded(missing_functions) orelse {load}")
        path = self.home / "script.txt"
        path.write_text(script)
        found = self.eval(f'{{text, lists:join(";", missing_functions:in_file("{path}"))}}')
        return set(filter(None, found.split(";")))

    def _is_newer(self) -> bool:
        """Whether it has the functions that serve Mnesia and Khepri."""
        return self.eval("erlang:function_exported(rabbit_db_cluster, join, 2)") == "true"

    def _line(self, timeout: float) -> str:
        """RabbitMQ sets the title of a terminal, without a line's end."""
        return super()._line(timeout).rpartition("\a")[2]


@contextmanager
def rabbits(count: int) -> Iterator[list[Rabbit]]:
    """``count`` fresh nodes that know nobody, on one distribution port, once RabbitMQ runs on all of them."""
    with start_nodes("rabbitmq", count, lambda address, port, home: Rabbit(address, home, port)) as nodes:
        yield nodes


Rabbits = Callable[[int], AbstractContextManager[list[Rabbit]]]
"""Gives what :func:`rabbits` gives."""


@contextmanager
def rabbits_again() -> Iterator[Rabbits]:
    """:func:`rabbits` for many tests: who still runs after one is emptied for the next, in a sixth of the processor
    time of a start."""
    with ExitStack() as stack:
        home = Path(stack.enter_context(TemporaryDirectory(prefix="rabbitmq-", ignore_cleanup_errors=True)))
        write_cookie(home, COOKIE)
        addresses = loopback_addresses(_MOST)
        port = free_port(addresses[0])
        nodes: dict[str, Rabbit] = {}

        def ready(address: str) -> Rabbit:
            if address in nodes:
                nodes[address].renew()
            if address not in nodes or not nodes[address].runs():
                nodes[address] = Rabbit(address, home, port)
                stack.callback(nodes[address].kill)
                nodes[address].wait_ready()
            return nodes[address]

        @contextmanager
        def take(count: int) -> Iterator[list[Rabbit]]:
            try:
                yield list(threads.map(ready, addresses[:count]))
            finally:
                list(threads.map(Rabbit.rest, nodes.values()))
                # Where both ends do it at the same time, they sometimes never find each other again.
                for node in nodes.values():
                    node.lose_links()

        with ThreadPoolExecutor(_MOST) as threads:
            yield take


def cluster(nodes: Sequence[Rabbit]) -> None:
    """One RabbitMQ cluster of them, in one whole mesh."""
    for node in nodes[1:]:
        node.join(nodes[0])
    join(nodes)


def without_disk(node: Rabbit, stack: ExitStack) -> Rabbit:
    """The same node, killed and started again by its name with an empty disk, until the stack ends.

    The node must lead no queue. Khepri would record the new leader and send that entry to the emptied node, and an
    entry that arrives during its boot can crash the boot (RabbitMQ 4.2.5).
    """
    if not node.keeps_mnesia():
        wait_until(node.has_applied_all_metadata, 60, "Khepri to have nothing left to send")
    node.kill()
    emptied = Rabbit(node.address, node.home, int(node.port or 0))
    stack.callback(emptied.kill)
    emptied.wait_ready()
    return emptied


def part(one: Rabbit, other: Rabbit) -> None:
    """A network partition, which at least one of them tells of. Where they meet again before both have noticed that
    they were apart, there is none: then they are parted once more."""
    for _attempt in range(5):
        other.eval("global:disconnect()")
        with contextlib.suppress(AssertionError):
            wait_until(lambda: one.runs_alone() and other.runs_alone(), 15, "both to run alone")
        one.connect(other)
        with contextlib.suppress(AssertionError):
            wait_until(lambda: bool(one.partitions() or other.partitions()), 20, "RabbitMQ to notice")
            return
    raise AssertionError("RabbitMQ has not noticed any of five partitions")


@cache
def _plugins() -> str:
    """Return the directory of RabbitMQ's parts: that of the conda environment on the PATH, or else Debian's."""
    prefix = Path(shutil.which("rabbitmqctl") or "/usr/sbin/rabbitmqctl").parents[1]
    if (prefix / "conda-meta").is_dir():
        return str(prefix / "lib" / "rabbitmq" / "plugins")
    listed = subprocess.run(["dpkg", "-L", "rabbitmq-server"], capture_output=True, text=True, check=True).stdout
    (application,) = (line for line in listed.splitlines() if line.endswith("/ebin/rabbit.app"))
    return str(Path(application).parents[2])
