# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RabbitMQ in a soak, with one quorum queue. With an even seed, the option ``grow`` gives each member a replica.

A second queue holds a backlog from the first fault to the recovery. The seed chooses its type and policy, and the
partition handling. RabbitMQ 4 has no mirrored queues, so there the backlog is always in a quorum queue.

The servers are those of the ``rabbitmqctl`` on the PATH. ``TEST_KHEPRI=1`` asserts that they use Khepri.
"""

import json
import os
import queue
import random
import re
import subprocess
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from pika import BasicProperties, Connection, ConnectionParameters
from pika.spec import Basic

from tests.harness.erlang.rabbitmq import commands_directory, plugins_directory
from tests.harness.processes import run_command
from tests.harness.waiting import wait_until
from tests.soak.network import Network
from tests.soak.server import Server
from tests.soak.systems.base import MEMBERS, Job, Options, Result, System, VotingGroups, messages_of, spare_votes

_COOKIE = "soak-cookie"
_QUEUE = "soak"
_BACKLOG = "backlog"
_BACKLOG_SIZE = 20
_PARTITIONS = ("freeze", "isolate", "isolate-all", "cut", "cut-one-way")
_FAILURES = ("kill", "wipe", "replace", "replace-host")
_TICK = 8
_STUCK_BOOT = 60
"""Seconds after which an operator restarts a node whose application does not start again."""
_AUTOHEAL = 45
"""Seconds for which an operator leaves a partition to RabbitMQ's own partition handling."""
_BOOT = 240
"""Seconds for a boot on a busy machine; an idle one needs about 6."""
_LIGHT_VM = "+S 1:1 +SDcpu 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"
_USES_KHEPRI = "(catch rabbit_khepri:is_enabled()) =:= true"
_RUNS_ALONE = f"rabbit:is_running() andalso not ({_USES_KHEPRI}) andalso mnesia:system_info(db_nodes) =:= [node()]"
_LOOKUP = f'{{ok, Q}} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"{_QUEUE}">>))'
_STORED_GROUPS = f"""
    true = rabbit:is_running(),
    {_LOOKUP},
    Members = case {_USES_KHEPRI} of
        true -> rabbit_khepri:locally_known_nodes();
        false -> mnesia:system_info(db_nodes)
    end,
    {{Members, replicas, maps:get(nodes, amqqueue:get_type_state(Q))}}"""
_RUNNING_REPLICAS = f"""
    {_LOOKUP},
    {{Name, _}} = amqqueue:get_pid(Q),
    {{ok, Replicas, _}} = ra:members({{Name, node()}}),
    [begin true = is_pid(rpc:call(Node, erlang, whereis, [Name], 5000)), Node end || {{_, Node}} <- Replicas]"""
_WORKING_REPLICAS = """
    Name = list_to_atom("%2F_{queue}"),
    {{ok, Replicas, _}} = ra:members({{Name, node()}}),
    States = [{{Node, rpc:call(Node, ets, lookup, [ra_state, Name], 5000)}} || {{_, Node}} <- Replicas],
    Works = fun([_, State | Vote]) -> lists:member(State, [leader, follower]) and (Vote -- [voter, unknown] == []) end,
    {{Replicas, working, [Node || {{Node, [Row]}} <- States, Works(tuple_to_list(Row))]}}"""
_REPLICA_ID = f"""binary_to_list(ra_directory:uid_of(quorum_queues, '%2F_{_QUEUE}'))"""
"""A replica that is deleted and added again gets a new id."""


class RabbitMQ(System):
    driver = "rabbitmq"
    most_servers = 4
    detection_time = 1.25 * _TICK
    recovery_time = 420.0  # two application starts can hang for a minute each before the processes are restarted

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._grows = seed % 2 == 0
        self._consumed: set[str] = set()
        self._commands = commands_directory()
        self._groups: dict[str, VotingGroups] = {}
        self._partitioned_since: float | None = None
        self._inactive_since: dict[str, float] = {}
        self._last_ran: dict[str, float] = {}
        self._backlog: set[str] = set()
        self._added_by_hand: dict[Server, str] = {}  # the id of each replica that the operator has added
        self._is_recovered = True
        self._is_mirrored = self._tolerates_failure = False

    def choose_settings(self, rng: random.Random) -> dict[str, str]:
        return {
            "ha-mode": rng.choice(("all", "exactly")),
            "backlog": rng.choice(("mirrored", "mirrored", "mirrored", "quorum")),
            "ha-promote-on-shutdown": rng.choice(("always", "when-synced")),
            "ha-sync-mode": rng.choice(("manual", "automatic")),
            "queue-mode": rng.choice(("default", "lazy")),
            "cluster_partition_handling": rng.choice(("ignore", "pause_minority", "autoheal")),
            "ha-promote-on-failure": rng.choice(("always", "when-synced")),
        }

    def options(self) -> Options:
        driver_config = {"cookie": _COOKIE, "timeout": 3, "grow": self._grows}
        return {"config": {"node_basename": "rabbit"}, "driver_config": driver_config}

    def start_first(self, servers: Sequence[Server]) -> None:
        for server in servers:
            self._start(server)
        for server in servers:
            _wait_for_boot(server)
        if os.environ.get("TEST_KHEPRI"):
            assert _evaluate(servers[0], _USES_KHEPRI) == "true", "this RabbitMQ does not start with Khepri"

    def create_data(self, server: Server) -> list[str]:
        with _channel(server) as channel:
            channel.queue_declare(_QUEUE, durable=True, arguments={"x-queue-type": "quorum"}, timeout=60)
        has_mirrors = _evaluate(server, "is_list(code:which(rabbit_mirror_queue_master))") == "true"
        self._is_mirrored = has_mirrors and self.settings["backlog"] == "mirrored"
        if self._is_mirrored:
            policy = {key: value for key, value in self.settings.items() if key.startswith(("ha-", "queue-"))}
            text = json.dumps(json.dumps({**policy, **({"ha-params": 2} if policy["ha-mode"] == "exactly" else {})}))
            arguments = f'<<"/">>, <<"mirrors">>, <<"^{_BACKLOG}$">>, <<{text}>>, 0, <<"queues">>, <<"soak">>'
            assert _evaluate(server, f"rabbit_policy:parse_set({arguments})") == "ok"
        return []

    def before_fault(self, fault: str, servers: Sequence[Server]) -> None:
        """Keep the backlog only while RabbitMQ promises to keep it, so that any loss is the controller's.

        A mirrored queue can lose confirmed messages in a partition, and in a failure while its mirrors are behind.
        """
        if self._is_recovered and not (self._is_mirrored and fault in _PARTITIONS):
            self._fill_backlog(servers[0])
            self._tolerates_failure = True
        elif self._is_mirrored and (fault in _PARTITIONS or (fault in _FAILURES and not self._tolerates_failure)):
            wait_until(lambda: any(map(self._try_to_consume_backlog, servers)), _BOOT, "the whole backlog", exact=True)
        self._is_recovered = False
        self._tolerates_failure &= fault not in (*_FAILURES, "unlist", "roll")

    def follow_stop_advice(self, refusal: str, servers: Sequence[Server]) -> Iterator[str]:
        sync = f'rabbit_mirror_queue_misc:sync_queue(rabbit_misc:r(<<"/">>, queue, <<"{_BACKLOG}">>))'
        is_advised = f"rabbitmqctl sync_queue --vhost / {_BACKLOG}" in refusal
        if is_advised and any(_evaluate(server, sync, 60) == "ok" for server in servers if server.is_up):
            yield "sync_queue"

    def boot(self, server: Server) -> None:
        """Only a blank node is waited for: a member finishes its boot when it reaches the others."""
        is_blank = not _has_disk(server)
        self._start(server)
        if is_blank:
            self._added_by_hand.pop(server, None)
            _wait_for_boot(server)

    def after_run(self, result: Result, listed: Sequence[Server]) -> None:
        """Nodes run before they join, so there is nothing to start."""

    def apply_remedies(self, result: Result, servers: Sequence[Server], options: Options) -> Iterator[str]:
        messages = messages_of(result)
        if "policy.silent_is_dead" in messages and not options["policy"].get("silent_is_dead"):
            options["policy"]["silent_is_dead"] = True
            yield "set policy.silent_is_dead"
        yield from self.follow_stop_advice(messages, servers)
        if self._needs_manual_healing("partitioned" in result["verdict_reasons"]):
            # The guide's remedy for this verdict. Mnesia does not recover from a partition by itself.
            members = [server for server in servers if self.voting_groups(server)]
            sides = [_addresses_in(_evaluate(one, "mnesia:system_info(running_db_nodes)")) for one in members]
            winners = max(sides, key=lambda side: (sides.count(side), len(side)), default=frozenset())
            losers = [server for server, side in zip(members, sides, strict=True) if side != winners]
            first = re.search(r"Before you restart a member, run rabbitmqctl stop_app on (.+?)\. Members", messages)
            empty = [server for server in servers if first and server.address in _addresses_in(first[1])]
            reporters = [one for one in members if f"{_node(one)} reports a partition" in messages]
            restarted = [server for server in losers or reporters[:1] or members[1:] if server not in empty]
            for function, in_order in (("stop", empty + restarted), ("start", restarted + empty)):
                for server in in_order:
                    if not _evaluate(server, f"rabbit:{function}()", _STUCK_BOOT):
                        self._inactive_since[server.name] = time.monotonic() - _STUCK_BOOT
                    yield f"{function}_app on {server.name}"
        advice = re.search(r"while (?P<empty>.+?) runs with an empty disk.*? start (?P<old>.+?), and then", messages)
        advice = advice or re.search(r"the members (?P<old>.+?), but .*? start, stop (?P<empty>.+?) until", messages)
        for emptied in (server for server in servers if advice and server.address in _addresses_in(advice["empty"])):
            _evaluate(emptied, "rabbit:stop()", 60)
            old = _addresses_in(advice["old"]) - {emptied.address}
            named = [one for one in servers if one.address in old and _has_disk(one)]
            # A boot that began before the stop fails, and can leave a process in which RabbitMQ does not start.
            for member in named:
                if _evaluate(member, "rabbit:is_running()") != "true":
                    member.kill()
                    self._start(member)
            _wait_for_boot_or_peer(named)
            _evaluate(emptied, "rabbit:start()", 60)
            yield f"stop_app on {emptied.name} while the members boot"
        for server in servers:
            yield from self._revive(server, result["unreachable_nodes"].get(_node(server), ""), servers)

    def _revive(self, server: Server, advice: str, servers: Sequence[Server]) -> Iterator[str]:
        """Start a stopped application. After a partition, Mnesia or ``global`` can fail until the process restarts."""
        now = time.monotonic()
        if "end the node's process" not in advice:
            self._inactive_since.pop(server.name, None)
            return
        # The first boot of a process can take minutes on a busy machine.
        has_run = server.name in self._groups or ("force_boot" in advice and _waits_for_peer(server))
        is_stuck = has_run and now > self._inactive_since.setdefault(server.name, now) + _STUCK_BOOT
        if "start_app" in advice and _evaluate(server, "rabbit:is_booting()") == "false":
            is_stuck |= "error" in _evaluate(server, "try rabbit:start() catch _:_ -> error end", 60)
            yield f"start_app on {server.name}"
        if is_stuck:
            yield from self._restart(server, advice, servers)

    def _restart(self, server: Server, advice: str, servers: Sequence[Server]) -> Iterator[str]:
        """Restart a broker's process, with the steps that the advice puts first."""
        lost = [one for one in servers if one.lost_data and one is not server]
        emptied = [one for one in lost if "an empty disk" in advice and _evaluate(one, _RUNS_ALONE) == "true"]
        for one in emptied:
            _evaluate(one, "rabbit:stop()", 60)
            yield f"stop_app on {one.name}"
        if lost and "force_boot" in advice and _waits_for_peer(server):
            remaining = [one for one in servers if one.is_up and one not in lost]
            if server is max(remaining, key=lambda one: self._last_ran.get(one.name, 0)):
                yield self._operate("rabbitmqctl", server, "force_boot")
        server.kill()
        self._start(server)
        self._inactive_since.pop(server.name, None)  # the new process gets its own time to boot
        yield f"restart of {server.name}"
        for one in emptied:
            _wait_for_boot_or_peer([server])
            _evaluate(one, "rabbit:start()", 60)

    def intervene(self, kind: str, job: Job) -> Iterator[str]:
        """``change`` adds a replica of only one queue. The runs are left to remove a running broker.

        Without ``grow``, the operator deletes no replica, because the runs would rightly not replace it.
        """
        via = job.staying[0]
        if not {one.address for one in job.staying} <= _read_replicas(via, _QUEUE)[1]:
            return
        with suppress(subprocess.SubprocessError):  # the operator gives up
            for server in job.leaving if kind != "undo" and self._grows else ():
                if not server.is_started and self._lists(via, server):
                    yield self._operate("rabbitmqctl", via, "forget_cluster_node", _node(server))
            for server in job.joining:
                if not self._grows:
                    yield from self._join(via, server, "finish")
                elif kind != "undo":
                    yield from self._join(via, server, kind)
                # A mirrored queue may have its only synchronised copy on the new broker.
                elif self._lists(server, via) and len(job.staying) > 1 and not (self._is_mirrored and self._backlog):
                    yield self._operate("rabbitmq-queues", via, "shrink", _node(server))
                    server.wipe()
                    try:
                        yield self._operate("rabbitmqctl", via, "forget_cluster_node", _node(server))
                    finally:
                        self.boot(server)

    def _join(self, via: Server, server: Server, kind: str) -> Iterator[str]:
        if _evaluate(server, "true = rabbit:is_running(), rabbit_amqqueue:count()") == "0":
            yield self._operate("rabbitmqctl", server, "stop_app")
            try:
                if self._lists(via, server):
                    yield self._operate("rabbitmqctl", via, "forget_cluster_node", _node(server))
                yield self._operate("rabbitmqctl", server, "join_cluster", _node(via))
            finally:
                yield self._operate("rabbitmqctl", server, "start_app")
        # The broker goes on with a join that a killed run has requested.
        _evaluate(server, "[timer:sleep(500) || _ <- lists:seq(1, 60), not rabbit:is_running()]", 60)
        words = ("grow", _node(server), "all") if kind == "finish" else ("add_member", _QUEUE, _node(server))
        yield self._operate("rabbitmq-queues", via, *words)
        if server.address in _read_replicas(via, _QUEUE)[1] and (replica_id := _evaluate(server, _REPLICA_ID)):
            self._added_by_hand[server] = replica_id

    def _lists(self, server: Server, member: Server) -> bool:
        return member.address in self.voting_groups(server).get(MEMBERS, ())

    def _operate(self, tool: str, server: Server, *words: str) -> str:
        """Run a command that must succeed, and return it."""
        self._run_tool(tool, server, *words).check_returncode()
        return f"{tool} {' '.join(words)} on {server.name}"

    def _run_tool(self, tool: str, server: Server, *words: str) -> subprocess.CompletedProcess[str]:
        command = [self._commands / tool, "--longnames", "--node", _node(server), "--erlang-cookie", _COOKIE, *words]
        environment = {**os.environ, "HOME": str(server.disk.parent), "RABBITMQ_CTL_ERL_ARGS": _LIGHT_VM}
        return run_command(command, env=environment, timeout=_BOOT)

    def watch(self, listed: Sequence[Server], servers: Sequence[Server], network: Network) -> Callable[[], str]:
        def harm() -> str:
            for server, replica_id in self._added_by_hand.items():
                if server in listed and server.is_up and _evaluate(server, _REPLICA_ID) not in ("", replica_id):
                    return f"a run replaced the replica that the operator had added on {server.name}"
            return ""

        return harm

    def tolerated_failures(self, listed: Sequence[Server]) -> dict[str, int]:
        found = {}
        for name in (_QUEUE,) if self._is_mirrored else (_QUEUE, _BACKLOG):
            for server in listed:
                replicas, working = _read_replicas(server, name)
                if replicas:
                    found[f"queue {name}"] = spare_votes(len(working), len(replicas))
                    break
        return found

    def voting_groups(self, server: Server) -> VotingGroups:
        """A node that the partition handling has stopped keeps its groups, because no run has stopped it."""
        members, found, replicas = _evaluate(server, _STORED_GROUPS).partition("replicas")
        if found:
            self._last_ran[server.name] = time.monotonic()
            self._groups[server.name] = {MEMBERS: _addresses_in(members), f"queue {_QUEUE}": _addresses_in(replicas)}
        elif _evaluate(server, "is_pid(whereis(rabbit_outside_app_process))") != "true":
            return {}
        return self._groups.get(server.name, {})

    def health_problem(self, listed: Sequence[Server]) -> str:
        """``rabbitmq-queues quorum_status`` differs between releases, so the replicas are read from Ra itself."""
        expected = {server.address for server in listed}
        done = self._run_tool("rabbitmqctl", listed[0], "--timeout", "30", "cluster_status", "--formatter", "json")
        if done.returncode:
            return f"rabbitmqctl cluster_status: {done.stderr[-500:]}"
        status = json.loads(done.stdout[done.stdout.index("{") :])
        nodes = {key: status[key] for key in ("disk_nodes", "running_nodes")}
        if status["partitions"] or any(_addresses_in(str(names)) != expected for names in nodes.values()):
            return f"rabbitmqctl cluster_status: {nodes}, partitions {status['partitions']}"
        if _evaluate(listed[0], "rabbit_amqqueue:count()") != "0":
            replicas = _addresses_in(next(filter(None, (_evaluate(one, _RUNNING_REPLICAS) for one in listed)), ""))
            if not replicas or replicas - expected or (self._grows and replicas != expected):
                return f"queue {_QUEUE} has {sorted(replicas) or 'no leader, or a replica that is down'}"
        return ""

    @contextmanager
    def writer(self, server: Server) -> Generator[Callable[[str], None]]:
        confirmations: queue.Queue[Any] = queue.Queue()

        def write(value: str) -> None:
            channel.basic_publish("", _QUEUE, value.encode())
            assert isinstance(confirmations.get(timeout=10).method, Basic.Ack)

        with _channel(server) as channel:
            # A node without the queue would confirm a message and drop it.
            channel.queue_declare(_QUEUE, passive=True, timeout=10)
            channel.confirm_delivery(confirmations.put)
            yield write

    def stored_lists(self, server: Server) -> list[list[str]]:
        """A queue may deliver a message again, so each message counts as a list of its own."""
        with _channel(server) as channel:
            self._consume(channel, _QUEUE)
        self._consume_backlog(server)
        self._is_recovered, self._partitioned_since, self._inactive_since = True, None, {}
        return [[message] for message in self._consumed]

    def _consume(self, channel: Any, name: str) -> None:
        """Consume a queue. A message is acknowledged only after it was recorded."""
        while (message := channel.basic_get(name))[0]:
            self._consumed.add(message[2].decode())
            channel.basic_ack(message[0].delivery_tag)

    def _fill_backlog(self, server: Server) -> None:
        confirmations: queue.Queue[Any] = queue.Queue()
        with _channel(server) as channel:
            kind = "classic" if self._is_mirrored else "quorum"
            channel.queue_declare(_BACKLOG, durable=True, arguments={"x-queue-type": kind}, timeout=60)
            channel.confirm_delivery(confirmations.put)
            for value in (f"{_BACKLOG}-{len(self._consumed)}-{number}" for number in range(_BACKLOG_SIZE)):
                channel.basic_publish("", _BACKLOG, value.encode(), BasicProperties(delivery_mode=2))
                assert isinstance(confirmations.get(timeout=60).method, Basic.Ack)
                self._backlog.add(value)

    def _consume_backlog(self, server: Server) -> None:
        """Check that the backlog has all its messages. Delete a mirrored queue, since a partition can wedge it."""
        if not self._backlog:
            return
        with _channel(server) as channel:
            if self._backlog - self._consumed:
                self._consume(channel, _BACKLOG)
            lost = self._backlog - self._consumed
            assert not lost, f"{len(lost)} confirmed messages of the backlog are lost"
            if self._is_mirrored:
                channel.queue_delete(_BACKLOG, timeout=30)
        self._backlog.clear()

    def _try_to_consume_backlog(self, server: Server) -> bool:
        with suppress(Exception):  # the server may be down, drained or empty
            if self.voting_groups(server):
                self._consume_backlog(server)
        return not self._backlog

    def _needs_manual_healing(self, is_partitioned: bool) -> bool:
        """Return True if the cluster is partitioned, and its partition handling has had time to repair that."""
        now = time.monotonic()
        self._partitioned_since = (self._partitioned_since or now) if is_partitioned else None
        delay = 0 if self.settings["cluster_partition_handling"] == "ignore" else _AUTOHEAL
        return self._partitioned_since is not None and now >= self._partitioned_since + delay

    def _start(self, server: Server) -> None:
        self._groups.pop(server.name, None)
        handling = self.settings["cluster_partition_handling"]
        (server.disk / "rabbitmq.conf").write_text(f"loopback_users = none\ncluster_partition_handling = {handling}\n")
        environment = {
            "RABBITMQ_NODENAME": _node(server),
            "RABBITMQ_USE_LONGNAME": "true",
            "RABBITMQ_MNESIA_BASE": str(server.disk / "data"),
            "RABBITMQ_LOG_BASE": str(server.disk),
            "RABBITMQ_LOGS": "-",
            "RABBITMQ_PLUGINS_DIR": plugins_directory(),
            "RABBITMQ_CONF_ENV_FILE": str(server.disk / "none"),
            "RABBITMQ_CONFIG_FILE": str(server.disk / "rabbitmq.conf"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(server.disk / "enabled_plugins"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": f"{_LIGHT_VM} -setcookie {_COOKIE} -kernel net_ticktime {_TICK}",
            "RUNNING_UNDER_SYSTEMD": "true",  # the start script then replaces itself with the Erlang VM
        }
        server.start([str(self._commands / "rabbitmq-server")], environment)


def _node(server: Server) -> str:
    return f"rabbit@{server.address}"


def _has_disk(server: Server) -> bool:
    return (server.disk / "data").exists()


def _addresses_in(text: str) -> frozenset[str]:
    return frozenset(re.findall(r"rabbit@([\d.]+)", text))


def _read_replicas(server: Server, name: str) -> tuple[frozenset[str], frozenset[str]]:
    """Return the addresses of a quorum queue's replicas, and of those that vote. The server must have a replica."""
    replicas, _found, working = _evaluate(server, _WORKING_REPLICAS.format(queue=name)).partition("working")
    return _addresses_in(replicas), _addresses_in(working)


def _has_booted(server: Server) -> bool:
    return not server.is_started or _evaluate(server, "timer:sleep(300), rabbit:is_running()") == "true"


def _wait_for_boot(server: Server) -> None:
    wait_until(lambda: _has_booted(server), _BOOT, f"the boot of {server.name}")


def _waits_for_peer(server: Server) -> bool:
    """Return True if Mnesia has started, but cannot load its tables without another member."""
    waits = "rabbit:is_booting() andalso mnesia:wait_for_tables([rabbit_user], 300) =:= {timeout, [rabbit_user]}"
    return _evaluate(server, waits) == "true"


def _wait_for_boot_or_peer(servers: Sequence[Server]) -> None:
    """Wait until each boot has ended, or has been waiting for another member for so long that a run must advise."""
    deadline = time.monotonic() + _STUCK_BOOT

    def is_settled(server: Server) -> bool:
        return _has_booted(server) or (time.monotonic() > deadline and _waits_for_peer(server))

    wait_until(lambda: all(map(is_settled, servers)), _BOOT, "the boot of the members")


def _evaluate(server: Server, expressions: str, seconds: int = 15) -> str:
    """Return the printed value of Erlang expressions, or ``""`` if they fail. ``erl_call`` starts no Erlang VM."""
    command = ["erl_call", "-name", _node(server), "-R", "-c", _COOKIE, "-timeout", str(seconds), "-e"]
    done = subprocess.run(command, input=f"{expressions}.\n", capture_output=True, text=True, check=False)
    value = re.fullmatch(r"\{ok, (.*)\}", done.stdout.strip(), re.DOTALL)
    return value[1] if value else ""


@contextmanager
def _channel(server: Server) -> Generator[Any]:
    with Connection(ConnectionParameters(server.address), timeout=30) as connection:
        yield connection.channel()
