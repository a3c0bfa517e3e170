# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts real RabbitMQ nodes on loopback, each with its own address and database.

    with rabbits(2) as nodes:                     # app@127.x.y.1 and app@127.x.y.2, not clustered
        nodes[1].join(nodes[0])                   # resets nodes[1] and joins it to nodes[0]
        nodes[0].partitions(), nodes[0].members()
        nodes[0].peers(), nodes[0].downs()        # every method of Beam works too

A node is started with ``erl`` and RabbitMQ's boot module, as Debian's rabbitmq-server script does, not as a service. It
listens on the AMQP port (see the module ``amqp``) and on one fixed distribution port, without epmd.
"""

import atexit
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable, Generator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp
from typing import Any
from unittest.mock import patch

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import observe
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.generated_scripts import (
    MISSING_FUNCTIONS,
)

from tests.harness.erlang.beam import BASENAME, COOKIE, NO_BUSY_WAITING, Beam, join, start_nodes, write_cookie
from tests.harness.erlang.boot_modules import BootModules
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.processes import output_of
from tests.harness.starting import starting
from tests.harness.waiting import wait_until

AMQP = 5672
_BOOT_TIMEOUT = 120
"""Seconds for a node to boot on a busy machine. It takes about 6 on an idle machine."""
_SLOW_HANDSHAKE = ("-kernel", "net_setuptime", "60")
"""On busy cores, a command's TLS handshake can take longer than the default of 7 seconds."""
_MAX_NODES = 5
"""The largest number of nodes that one test uses."""
_BOOT_MODULES = BootModules("rabbitmq")
_AS_LIST = "if is_map(Nodes) -> maps:keys(Nodes); true -> Nodes end"


class Rabbit(Beam):
    """A RabbitMQ node that starts with an empty data directory.

    ``prevent_overlapping_partitions`` is false, as in RabbitMQ's start script.

    :param definitions: a document of definitions that the node loads at boot.
    :param tls: the ``ssl_dist_optfile`` of the node and of its commands.
    """

    def __init__(
        self,
        address: str,
        home: Path,
        port: int,
        definitions: Mapping[str, Any] | None = None,
        cookie: str = COOKIE,
        name: str = "",
        tls: Path | None = None,
    ) -> None:
        name = name or f"{BASENAME}@{address}"
        directory = home / address
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
        self.home, self.tls = home, tls
        # With a rabbitmq.conf, RabbitMQ would parse its whole schema at each start.
        configuration = directory / "rabbitmq.config"
        settings = f'{{tcp_listeners, [{{"{address}", {AMQP}}}]}}, '
        settings += "{log, [{console, [{enabled, false}]}, {file, [{level, warning}]}]}"
        if definitions:
            (directory / "definitions.json").write_text(json.dumps(definitions))
            settings += f', {{load_definitions, "{directory}/definitions.json"}}'
        configuration.write_text(f"[{{rabbit, [{settings}]}}].\n")
        plugins = plugins_directory()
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
            "RABBITMQ_MNESIA_BASE": directory,  # for the feature flags file, which is outside the database directory
            "RABBITMQ_MNESIA_DIR": directory / "database",
            "RABBITMQ_LOG_BASE": directory,
            "RABBITMQ_PID_FILE": directory / "pid",
            "ERL_ZFLAGS": "-start_epmd false",  # for the helper node that RabbitMQ runs to start epmd
        }
        arguments = [word for key, value in environment.items() for word in ("-env", key, str(value))]
        arguments += ["-boot", "start_sasl", "-syslog", "logger", "[]", "-syslog", "syslog_error_logger", "false"]
        arguments += _BOOT_MODULES.arguments()
        arguments += _SLOW_HANDSHAKE if tls else ()
        arguments += ["-setcookie", cookie, "-s", "rabbit", "boot"]
        super().__init__(name, address, home, port=port, pop=False, tls=tls, crypto=True, arguments=arguments)

    def wait_ready(self, timeout: float = _BOOT_TIMEOUT) -> None:
        super().wait_ready(timeout)
        wait_until(lambda: self.eval("rabbit:is_running()") == "true", timeout, f"RabbitMQ on {self.name}")
        assert not (os.environ.get("TEST_KHEPRI") and self.keeps_mnesia()), "this RabbitMQ does not start with Khepri"
        _BOOT_MODULES.learn_from(self)

    def join(self, member: Rabbit) -> None:
        if self._has_db_cluster():
            assert self.eval(f"rabbit_db_cluster:join('{member.name}', disc)", 60) == "ok"
            return
        self.stop_app()
        assert self.eval(f"rabbit_mnesia:join_cluster('{member.name}', disc)", 60) == "ok"
        self.start_app()

    def park(self) -> None:
        """Stop RabbitMQ between two tests, or kill the node if that fails."""
        self._eval_or_kill("[exit(P, kill) || P <- [whereis(holder)], is_pid(P)], rabbit:stop()")

    def disconnect_all(self) -> None:
        """Disconnect from all nodes."""
        self._eval_or_kill("[erlang:disconnect_node(N) || N <- nodes()]")

    def renew(self) -> None:
        """Reset and start RabbitMQ after :meth:`park`, or kill the node if that fails."""
        wipe = "ok = file:del_dir_r(rabbit:data_dir()), rabbit_feature_flags:reset()"
        reset = (
            "try rabbit_db:force_reset() catch error:undef -> rabbit_mnesia:force_reset(); "
            f'throw:{{error, "Forced reset is unsupported with Khepri"}} -> {wipe} end'
        )
        self._eval_or_kill(f"ok = {reset}, ok = rabbit:start(), recorder ! forget, true = rabbit:is_running()")

    def runs(self) -> bool:
        """Return True if the node's process exists."""
        return self.process.poll() is None

    def _eval_or_kill(self, expressions: str) -> None:
        if not self.runs():
            return
        self.thaw()
        try:
            # The marker distinguishes this reply from a late reply to an earlier call.
            done = self.eval(f"begin {expressions}, {{done, {id(expressions)}}} end", _BOOT_TIMEOUT)
        except RuntimeError as error:
            done = str(error)
        if done != f"{{done,{id(expressions)}}}":
            self.kill()

    def stop_app(self) -> None:
        """Stop RabbitMQ and keep the Erlang node running, like ``rabbitmqctl stop_app``."""
        self.eval("rabbit:stop()", 60)

    def start_app(self) -> None:
        self.eval("rabbit:start()", 60)

    def crash_virtual_host(self, name: str) -> None:
        """Leave a virtual host down, as a damaged message store does. RabbitMQ would restart one that is killed."""
        # In newer releases, any member would also start it again within 30 s.
        self.eval("rpc:multicall(application, set_env, [rabbit, vhost_process_reconciliation_enabled, false])")
        # Each node that comes up schedules one such start for 10 s later, which ignores that setting.
        self.eval("erlang:function_exported(rabbit_vhosts, reconcile_once, 0) andalso timer:sleep(12000)", 60)
        wrapper = f'ets:lookup_element(rabbit_vhost_sup_sup, <<"{name}">>, 4)'  # the field wrapper_pid
        assert self.eval(f"supervisor:terminate_child(rabbit_vhost_sup_sup, {wrapper})") == "ok"

    def may_stop(self) -> bool:
        """Return True if RabbitMQ's own quorum check lets the node stop. It counts a new stream replica late."""
        check = "list_with_minimum_quorum_for_cli"
        modules = "[rabbit_upgrade_preparation, rabbit_quorum_queue]"
        return self.eval(f"(hd([M || M <- {modules}, erlang:function_exported(M, {check}, 0)])):{check}()") == "[]"

    def suspend_streams(self) -> None:
        """Suspend this node's stream replicas until :meth:`resume_streams`."""
        replicas = "[P || {_, P, _, _} <- supervisor:which_children(osiris_server_sup), is_pid(P)]"
        # Suspending fails if a replica has just exited. The replicas resume when the process that holds them ends.
        hold = (
            f"fun Hold() -> case catch [erlang:suspend_process(P) || P <- {replicas}] of "
            "{'EXIT', _} -> timer:sleep(50), Hold(); _ -> Test ! held, receive go -> ok end end end"
        )
        self.eval(f"begin Test = self(), register(holder, spawn({hold})), receive held -> ok end end")

    def resume_streams(self) -> None:
        self.eval("holder ! go")

    @contextmanager
    def slow_streams(self) -> Generator[None]:
        """Delay each start and stop of a stream replica on this node, as a busy machine does."""
        delay = "fun(_, {in, {_, _, {_Request, _Child}}}, _) -> timer:sleep(400); (_, _, _) -> ok end"
        assert self.eval(f"sys:install(osiris_server_sup, {{slow, {delay}, ok}})") == "ok"
        try:
            yield
        finally:
            self.eval("sys:remove(osiris_server_sup, slow)")

    @contextmanager
    def broken_stream(self) -> Generator[None]:
        """Stop this node's only stream replica, and keep it from starting by a file in place of its directory."""
        child = "[{Id, Pid, _, _}] = supervisor:which_children(osiris_server_sup)"
        path = "Path = filename:join(application:get_env(osiris, data_dir, none), Id)"
        damage = "ok = file:del_dir_r(Path), ok = file:write_file(Path, <<>>), exit(Pid, kill)"
        file = self.eval(f"begin {child}, {path}, {damage}, {{text, Path}} end")
        try:
            yield
        finally:
            self.eval(f'file:delete("{file}")')

    def start_shovel(self, queue: str) -> None:
        """Start a shovel from a queue to itself. A shovel is a client inside the node that reconnects."""
        self.eval("rabbit:start_apps([rabbitmq_shovel])", 60)
        ends = {"src-uri": "amqp://", "dest-uri": "amqp://", "src-queue": queue, "dest-queue": queue}
        given = ", ".join(f'{{<<"{key}">>, <<"{value}">>}}' for key, value in ends.items())
        done = self.eval(f'rabbit_runtime_parameters:set(<<"/">>, <<"shovel">>, <<"own">>, [{given}], none)')
        assert done == "ok", done
        wait_until(self.has_shovel, 60, "the shovel")

    def set_policy(self, queue: str, definition: Mapping[str, Any]) -> None:
        arguments = f'<<"{queue}">>, <<"^{queue}$">>, <<{json.dumps(json.dumps(definition))}>>, 0, <<"queues">>'
        done = self.eval(f'rabbit_policy:parse_set(<<"/">>, {arguments}, <<"test">>)')
        assert done == "ok", done

    @contextmanager
    def setting(self, key: str, value: str) -> Generator[None]:
        """Give a key of the application ``rabbit`` another value, which is an Erlang term."""
        self.eval(f"persistent_term:put({{saved, {key}}}, application:get_env(rabbit, {key}, []))")
        self.eval(f"application:set_env(rabbit, {key}, {value})")
        try:
            yield
        finally:
            self.eval(f"application:set_env(rabbit, {key}, persistent_term:get({{saved, {key}}}))")

    @contextmanager
    def booted_with(self, **settings: str) -> Generator[None]:
        """Start RabbitMQ again, empty, with more settings in its configuration file. The values are Erlang terms."""
        configuration = self.home / self.address / "rabbitmq.config"
        usual = configuration.read_text()
        more = "".join(f"{{{key}, {value}}}, " for key, value in settings.items())
        configuration.write_text(usual.replace("[{rabbit, [", f"[{{rabbit, [{more}"))
        try:
            self.park()
            self.renew()
            assert self.runs(), "RabbitMQ does not start with these settings"
            yield
        finally:
            configuration.write_text(usual)
            self._eval_or_kill(
                f"[application:unset_env(rabbit, K, [{{persistent, true}}]) || K <- [{', '.join(settings)}]]"
            )

    @contextmanager
    def memory_alarm(self, is_waited_for: bool = False) -> Generator[None]:
        """Raise an alarm. By default, runs in this process save the time that they would wait for its end."""
        self.eval("vm_memory_monitor:set_vm_memory_high_watermark({absolute, 1})")
        try:
            wait_until(lambda: self.eval("rabbit_alarm:get_alarms()") != "[]", 60, "the alarm")
            with contextlib.nullcontext() if is_waited_for else patch.object(observe, "_BRIEF_ALARM", 0):
                yield
        finally:
            self.eval("vm_memory_monitor:set_vm_memory_high_watermark(0.4)")
        wait_until(lambda: self.eval("rabbit_alarm:get_alarms()") == "[]", 60, "the alarm to clear")

    @contextmanager
    def free_disk_space(self, size: int) -> Generator[None]:
        """Pause the disk monitor at so many bytes above its limit. Other tests change the real free space."""
        self.eval("sys:suspend(rabbit_disk_monitor)")
        shrink = f"ets:insert(rabbit_disk_monitor, {{disk_free, rabbit_disk_monitor:get_disk_free_limit() + {size}}})"
        self.eval(f"sys:replace_state(rabbit_disk_monitor, fun(State) -> {shrink}, State end), ok")
        try:
            yield
        finally:
            self.eval("sys:resume(rabbit_disk_monitor), rabbit_disk_monitor ! update")

    def add_plugin_code(self, *plugins: str) -> None:
        """Put installed plugins that :func:`plugins_directory` omits on the code path."""
        for plugin in plugins:
            (directory,) = _installed_plugins().glob(f"{plugin}-*")
            assert self.eval(f'code:add_pathz("{directory}/ebin")') == "true"

    def enable_management(self, load_definitions: str) -> None:
        """Restart RabbitMQ with the management plugin, which imports the file in this Erlang string."""
        listener = f'[{{ip, "{self.address}"}}, {{port, {free_port(self.address)}}}]'
        settings = f"{{rabbitmq_management, [{{tcp_config, {listener}}}, {{load_definitions, {load_definitions}}}]}}"
        configuration = self.home / self.address / "rabbitmq.config"
        configuration.write_text(configuration.read_text().replace("[{rabbit, [", f"[{settings}, {{rabbit, ["))
        self.eval(f'os:putenv("RABBITMQ_PLUGINS_DIR", "{_installed_plugins()}")')
        self.eval('os:putenv("RABBITMQ_ENABLED_PLUGINS", "rabbitmq_management")')
        self.stop_app()
        self.start_app()
        assert self.eval("lists:member(rabbitmq_management, rabbit_plugins:active())") == "true"

    def has_shovel(self) -> bool:
        return self.eval("rabbit_direct:list_local()") != "[]"

    def stream_end(self, stream: str) -> int:
        """Return the last offset of this node's replica of a stream, or -1 if it is empty or does not run."""
        # A reused node keeps the counters of its earlier streams and roles.
        child = "{Id, _, _, [Role]} <- supervisor:which_children(osiris_server_sup)"
        is_replica = f'string:prefix(Id, "__{stream}_") =/= nomatch'
        key = f'{{Role, {{resource, <<"/">>, queue, <<"{stream}">>}}}}'
        counters = f"maps:get({key}, osiris_counters:overview(), #{{}})"
        return int(self.eval(f"lists:max([-1 | [maps:get(offset, {counters}, -1) || {child}, {is_replica}]])"))

    def queues(self) -> frozenset[str]:
        return self.names("[binary_to_atom(N) || {resource, _, _, N} <- rabbit_amqqueue:list_names()]")

    def wait_for_lock(self, name: str) -> None:
        """Wait until a process holds this lock of ``global``, without competing for the lock."""
        is_held = f"ets:member(global_locks, {name})"
        self.eval(f"(fun Wait() -> case {is_held} of true -> ok; false -> timer:sleep(1), Wait() end end)()", 120)

    def is_locked(self, name: str) -> bool:
        """Return True if a process holds this lock of ``global`` on this node."""
        return self.eval(f"ets:member(global_locks, {name})") == "true"

    def members(self) -> frozenset[str]:
        """Return the members that this node lists."""
        return self.names("rabbit_nodes:list_members()" if self._has_db_cluster() else "mnesia:system_info(db_nodes)")

    def drops_messages_for_stopped_queues(self) -> bool:
        """Return True if this release confirms the messages for a durable classic queue whose node is down."""
        return self.eval("{text, rabbit_misc:version()}").startswith(("3.10.", "3.11."))

    def accepts_login(self, user: str, password: str) -> bool:
        login = (
            f'rabbit_auth_backend_internal:user_login_authentication(<<"{user}">>, [{{password, <<"{password}">>}}])'
        )
        return self.eval(f"element(1, {login})") == "ok"

    def keeps_mnesia(self) -> bool:
        """Return True if the metadata store is Mnesia, which is the default before RabbitMQ 4.2."""
        return self.eval("(catch rabbit_khepri:is_enabled()) =:= true") == "false"

    def has_applied_all_metadata(self) -> bool:
        """Return True if this node has applied the whole log of the Khepri leader."""
        store = "{rabbitmq_metadata, node()}"
        applied = f"maps:get(last_applied, ra:key_metrics({store}))"
        return (
            self.eval(f"{applied} =:= maps:get(last_index, ra:key_metrics(element(3, ra:members({store}))))") == "true"
        )

    def lead_queue(self, queue: str) -> None:
        """Make this node the leader of a quorum queue."""
        self._take_leadership(f"{{'%2F_{queue}', node()}}", queue)
        wait_until(lambda: self.recorded_leader(queue) == self.name, 60, "the new leader to be recorded")

    def lead_metadata(self) -> None:
        """Make this node the leader of the Khepri store."""
        self._take_leadership("{rabbitmq_metadata, node()}", "Khepri")

    def send_metadata_heartbeat(self) -> None:
        """Make the Khepri leader send a heartbeat, but no log entry, to all members."""
        assert self.eval("ra:consistent_query({rabbitmq_metadata, node()}, {erlang, is_tuple, []})").startswith("{ok,")

    def replicas(self, queue: str) -> frozenset[str]:
        """Return the nodes that a quorum queue or a stream lists as replicas."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        return self.names(f"begin {found}, #{{nodes := Nodes}} = amqqueue:get_type_state(Q), {_AS_LIST} end")

    def runs_replica(self, queue: str) -> bool:
        """Return True if this node's replica of a quorum queue runs."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        return self.eval(f"begin {found}, is_pid(whereis(element(1, amqqueue:get_pid(Q)))) end") == "true"

    @contextmanager
    def missing_election(self, queue: str, leader: Rabbit) -> Generator[None]:
        """Keep this node's replica of a quorum queue from calling an election for a leader that dies in the block.

        Ra cancels the election if its failure detector's last report, which can come late, is that the node is up.
        """
        server = f"whereis('%2F_{queue}')"
        self.eval(f"sys:suspend({server}), gen_server:cast(aten_detector, {{unregister, '{leader.name}', {server}}})")
        yield
        self.eval(f"{server} ! {{node_event, '{leader.name}', up}}, sys:resume({server})")

    def has_message(self, queue: str) -> bool:
        """Return True if this node's own replica of a quorum queue holds a message."""
        query = f"ra:local_query({{'%2F_{queue}', node()}}, fun rabbit_fifo:query_messages_total/1)"
        return self.eval(f"case {query} of {{ok, {{_, Count}}, _}} -> Count > 0; _ -> false end") == "true"

    def delete_replica(self, queue: str, node: Rabbit) -> None:
        done = self.eval(f'rabbit_quorum_queue:delete_member(<<"/">>, <<"{queue}">>, \'{node.name}\')', 30)
        assert done == "ok", done

    def has_leader(self, queue: str) -> bool:
        """Return True if a quorum queue has a running leader."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        members = "ra:members([{Name, N} || N <- rabbit_quorum_queue:get_replicas(Q)])"
        return self.eval(f"begin {found}, {{Name, _}} = amqqueue:get_pid(Q), element(1, {members}) end", 30) == "ok"

    def recorded_leader(self, queue: str) -> str:
        """Return the node that the metadata names as a queue's or stream's leader. It lags behind an election."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{queue}">>))'
        return self.eval(f"begin {found}, {{text, atom_to_list(amqqueue:qnode(Q))}} end")

    def partitions(self) -> frozenset[str]:
        """Return the members from which this node reports a partition."""
        return self.names("rabbit_node_monitor:partitions()") if self.keeps_mnesia() else frozenset()

    def runs_alone(self) -> bool:
        """Return True if Mnesia lists no other node as running."""
        return self.names("mnesia:system_info(running_db_nodes)") == {self.name}

    def coordinator_members(self) -> frozenset[str]:
        """Return the nodes in the Raft group of the stream coordinator."""
        return self.names("[Node || {_, Node} <- element(2, ra:members({rabbit_stream_coordinator, node()}))]")

    def lead_coordinator(self) -> None:
        """Make this node the leader of the stream coordinator.

        The node's server restarts first. On 3.10, a server that has led before keeps state from that term, which can
        crash it or stop it from adding members when it leads again.
        """
        server = "{rabbit_stream_coordinator, node()}"
        if self.eval(f"catch element(3, ra:members({server})) =:= {server}") == "true":
            return
        restart = f"ra:stop_server(coordination, {server}), ra:restart_server(coordination, {server})"
        assert self.eval(restart) == "ok"
        self._take_leadership(server, "the stream coordinator")

    def give_up_stream(self, stream: str) -> None:
        """Restart a stream until another node is its leader and this node's replica runs. It needs RabbitMQ 3.12."""
        found = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{stream}">>))'
        restart = "rabbit_stream_coordinator:restart_stream(Q, #{preferred_leader_node => hd(nodes())})"
        leads = f"begin {found}, amqqueue:qnode(Q) =:= node() andalso {restart} end"
        wait_until(lambda: self.eval(leads) == "false", 60, f"another node to lead {stream}")
        replicas = "[Type || {_, _, _, [Type]} <- supervisor:which_children(osiris_server_sup)]"
        wait_until(lambda: self.eval(replicas) == "[osiris_replica]", 60, f"the replica of {stream}")

    def rabbitmqctl(self, *arguments: str) -> None:
        """Run the real command against this node."""
        self.shell(shlex.join(["rabbitmqctl", *arguments]))

    def paste(self, text: str, words: str) -> None:
        """Run the command in backticks that has these words, as it is printed in a message."""
        assert COOKIE not in text
        (command,) = {one for one in re.findall("`(.*?)`", text) if words in one}
        self.shell(command)

    def shell(self, command: str) -> None:
        """Run a command in a shell that has the settings of this node's host. The cookie is in the home directory."""
        tls = f" -proto_dist inet_tls -ssl_dist_optfile {self.tls}" if self.tls else ""
        environment = {
            **os.environ,
            "PATH": f"{commands_directory()}:{os.environ['PATH']}",
            "HOME": str(self.home),
            "RABBITMQ_NODENAME": self.name,
            "RABBITMQ_USE_LONGNAME": "true",
            "ERL_ZFLAGS": " ".join(("+S", "1:1", *NO_BUSY_WAITING, *_SLOW_HANDSHAKE)),
            "RABBITMQ_CTL_ERL_ARGS": f"-start_epmd false -erl_epmd_port {self.port} -dist_listen false{tls}",
        }
        output_of(["sh", "-c", command], env=environment)

    def forget_member(self, node: Rabbit) -> None:
        """Forget a member without removing its replicas, as the clean-up of peer discovery does."""
        function = "rabbit_db_cluster:forget_member" if self._has_db_cluster() else "rabbit_mnesia:forget_cluster_node"
        wait_until(lambda: self.eval(f"catch {function}('{node.name}', false)") == "ok", 60, f"{node.name} to leave")

    @contextmanager
    def deaf(self) -> Generator[None]:
        """Stop reading from the other members and keep the connections open, as if their packets were dropped."""
        sockets = "[Port || {Node, Port} <- erlang:system_info(dist_ctrl), lists:member(Node, nodes())]"
        self.eval(f"[ok = inet:setopts(Port, [{{active, false}}]) || Port <- {sockets}]")
        try:
            yield
        finally:
            self.eval(f"[inet:setopts(Port, [{{active, true}}]) || Port <- {sockets}]")

    @contextmanager
    def isolated(self) -> Generator[None]:
        """Disconnect from the other members, and reject them by a wrong cookie."""
        peers = "[" + ", ".join(f"'{name}'" for name in self.members() - {self.name}) + "]"
        self.eval(f"[erlang:set_cookie(N, wrong) || N <- {peers}], [erlang:disconnect_node(N) || N <- {peers}]")
        try:
            yield
        finally:
            self.eval(f"[erlang:set_cookie(N, erlang:get_cookie()) || N <- {peers}]")

    def missing_functions(self, script: str) -> set[str]:
        """Return the functions that a generated script would call here, and that this release does not have."""
        checker, checked = self.home / "checker.txt", self.home / "script.txt"
        checker.write_text(f"{MISSING_FUNCTIONS}.")
        checked.write_text(script)
        tokens = f'element(2, erl_scan:string(binary_to_list(element(2, file:read_file("{checker}")))))'
        text = f'element(2, file:read_file("{checked}"))'
        inputs = f"[{{'Script@inputs', #{{scripts => [{text}], repairs => true}}}}]"
        found = f"element(2, erl_eval:exprs(element(2, erl_parse:parse_exprs({tokens})), {inputs}))"
        return set(filter(None, self.eval(f'{{text, lists:join(";", {found})}}', 120).split(";")))

    def _take_leadership(self, server: str, group: str) -> None:
        """Repeat the leadership transfer to a Ra server on this node until that server leads its Raft group."""
        transfer = f"catch ra:transfer_leadership({server}, {server})"
        wait_until(lambda: self.eval(transfer) == "already_leader", 60, f"{self.name} to lead {group}")

    def _has_db_cluster(self) -> bool:
        """Return True if this release has the module that serves both Mnesia and Khepri."""
        return self.eval("erlang:function_exported(rabbit_db_cluster, join, 2)") == "true"

    def _line(self, timeout: float) -> str:
        """Drop what a boot prints without a newline: the escape sequence for the terminal title, and the banner."""
        return super()._line(timeout).rpartition("\a")[2].rpartition("Starting broker...")[2]


@contextmanager
def rabbits(count: int) -> Generator[list[Rabbit]]:
    """Start ``count`` unclustered nodes on one distribution port, and wait until RabbitMQ runs on all."""
    with start_nodes("rabbitmq", count, lambda address, port, home: Rabbit(address, home, port)) as nodes:
        yield nodes


type Rabbits = Callable[[int], AbstractContextManager[list[Rabbit]]]
"""A function with the signature of :func:`rabbits`."""


@contextmanager
def rabbits_again(tls: Callable[[str], Path] | None = None) -> Generator[Rabbits]:
    """Yield a :func:`rabbits` that reuses nodes between tests. A reset is much cheaper than a boot.

    :param tls: a function that returns the ``ssl_dist_optfile`` for a node's address.
    """
    with ExitStack() as stack:
        home = Path(stack.enter_context(TemporaryDirectory(prefix="rabbitmq-", ignore_cleanup_errors=True)))
        write_cookie(home, COOKIE)
        addresses = loopback_addresses(_MAX_NODES)
        port = free_port(addresses[0])
        nodes: dict[str, Rabbit] = {}

        def ready(address: str) -> Rabbit:
            if address in nodes:
                nodes[address].renew()
            if address not in nodes or not nodes[address].runs():
                nodes[address] = Rabbit(address, home, port, tls=tls(address) if tls else None)
                stack.callback(nodes[address].kill)
                with starting("RabbitMQ"):
                    nodes[address].wait_ready()
            return nodes[address]

        @contextmanager
        def take(count: int) -> Generator[list[Rabbit]]:
            try:
                yield list(threads.map(ready, addresses[:count]))
            finally:
                list(threads.map(Rabbit.park, nodes.values()))
                # One at a time: if both ends disconnect at once, they sometimes never reconnect.
                for node in nodes.values():
                    node.disconnect_all()

        with ThreadPoolExecutor(_MAX_NODES) as threads:
            yield take


def cluster(nodes: Sequence[Rabbit]) -> None:
    """Join the nodes into one cluster, and wait for a full mesh."""
    for node in nodes[1:]:
        node.join(nodes[0])
    join(nodes)


def definitions_of(queues: Mapping[str, str]) -> dict[str, Any]:
    """Return a document of definitions with the default user and these queues, given as a type for each name."""
    return {
        "vhosts": [{"name": "/"}],
        "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
        "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
        "queues": [
            {"name": name, "vhost": "/", "durable": True, "auto_delete": False, "arguments": {"x-queue-type": kind}}
            for name, kind in queues.items()
        ],
    }


def without_disk(
    node: Rabbit, stack: ExitStack, definitions: Mapping[str, Any] | None = None, is_reachable: bool = False
) -> Rabbit:
    """Kill a node, and start it again under its name with an empty disk. It runs until the stack ends.

    The node must lead no queue. Khepri would record the new leader and send that entry to the emptied node.

    :param is_reachable: whether the members can connect during the boot. The outcome then depends on timing: Khepri
        usually takes the node back, and 3.10 may disable its feature flags. By default the node is like a pod whose DNS
        name appears only once it is ready.
    """
    used_khepri = node.runs() and not node.keeps_mnesia()
    if used_khepri:
        wait_until(node.has_applied_all_metadata, 60, "Khepri to have nothing left to send")
    node.kill()
    for restarts_left in reversed(range(3 if is_reachable else 1)):
        cookie = COOKIE if is_reachable else "booting"
        emptied = Rabbit(node.address, node.home, int(node.port or 0), definitions, cookie, tls=node.tls)
        stack.callback(emptied.kill)
        try:
            emptied.wait_ready()
            break
        except RuntimeError:  # RabbitMQ 4.2 sometimes fails to boot if the members reach it
            emptied.kill()
            if not restarts_left:
                raise
    if used_khepri and not is_reachable and emptied.keeps_mnesia():  # before 4.2, a new node starts with Mnesia
        assert emptied.eval("rabbit_feature_flags:enable(khepri_db)", 60) == "ok"
    emptied.eval(f"erlang:set_cookie(node(), '{COOKIE}')")
    return emptied


def part(one: Rabbit, other: Rabbit) -> None:
    """Cause a Mnesia partition that at least one of the nodes reports.

    There is no partition if the nodes reconnect before both have noticed the disconnect, so it takes several attempts.
    """
    for _attempt in range(5):
        other.eval("global:disconnect()")
        with contextlib.suppress(AssertionError):
            wait_until(lambda: one.runs_alone() and other.runs_alone(), 15, "both to run alone", exact=True)
        one.connect(other)
        with contextlib.suppress(AssertionError):
            wait_until(lambda: bool(one.partitions() or other.partitions()), 20, "RabbitMQ to notice", exact=True)
            return
    raise AssertionError("RabbitMQ has not noticed any of five partitions")


@cache
def plugins_directory() -> str:
    """Return a directory with RabbitMQ's own applications and the shovel, but without the other plugins.

    Each start reads all plugins, even disabled ones. Leaving them out saves more than half of the CPU time of a reset.
    """
    installed = _installed_plugins()
    if not installed.is_dir():  # make releases has it inside a Debian root directory
        return str(installed)
    directory = Path(mkdtemp(prefix="rabbitmq-plugins-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    for application in installed.iterdir():
        if not re.match(r"rabbitmq_(?!prelaunch-|shovel-)", application.name):
            (directory / application.name).symlink_to(application)
    return str(directory)


def commands_directory() -> Path:
    """Return the directory of RabbitMQ's commands. Those on the PATH switch to the user of the service."""
    prefix = Path(shutil.which("rabbitmqctl") or "/usr/sbin/rabbitmqctl").parents[1]
    return prefix / "lib" / "rabbitmq" / ("sbin" if (prefix / "conda-meta").is_dir() else "bin")


def _installed_plugins() -> Path:
    """Return RabbitMQ's plugins directory, from the conda environment on the PATH or else from Debian's package."""
    prefix = Path(shutil.which("rabbitmqctl") or "/usr/sbin/rabbitmqctl").parents[1]
    if (prefix / "conda-meta").is_dir():
        return prefix / "lib" / "rabbitmq" / "plugins"
    listed = subprocess.run(["dpkg", "-L", "rabbitmq-server"], capture_output=True, text=True, check=True).stdout
    (application,) = (line for line in listed.splitlines() if line.endswith("/ebin/rabbit.app"))
    return Path(application).parents[2]
