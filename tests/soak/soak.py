# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One soak: it injects the fault of each step, runs the controller, and checks eight properties.

1. No listed member that has its data is removed.
2. Every acknowledged element is stored, once and in order.
3. No run, and no stop that the module ``maintenance`` allows, takes away a quorum that the faults have left.
4. The verdict ``whole`` agrees with the system's own tools.
5. Once the faults end, runs reach ``whole``, with no other help than the remedies that they state. A rolling
   restart of a whole cluster finishes.
6. No run costs a link between listed Erlang nodes that are running and can reach each other.
7. No run removes a working member or replica that an operator has added to a listed server.
8. After a recovery or a rolling restart, the cluster tolerates as many failures as before, unless it was scaled down.

The first and the third follow from the injected faults and the stored member lists, so a slow machine cannot fail them.
The others wait for their condition. Harm can show late, so a step in which a run may have changed something repeats its
checks once the servers have had the time to notice a failure.
"""

import itertools
import os
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import get_declared_options
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import lease

from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.own_cluster import own_cluster
from tests.harness.kubernetes.relay import Relay, relay_to
from tests.soak.client import Client, lists_problem
from tests.soak.controller import Run
from tests.soak.network import BRIDGE_ADDRESS, CONTROLLER, Network
from tests.soak.server import Server
from tests.soak.source import Source
from tests.soak.steps import RECOVER, ROLL, Step, first_servers
from tests.soak.systems.base import MEMBERS, Job, Options, Result, System, VotingGroups, messages_of

_POLICY = {"absent_for": 0, "confirmation_interval": 0.1, "max_prune": "100%", "prune_live": True, "drain": True}
"""It removes whatever may be removed, so that no limit hides a wrong decision."""
_RUN_UNDER_FAULTS = 40.0
"""Seconds after which a run that waits for a broken member is killed, as a scheduler would do."""
_RECOVERY = 240.0
"""Seconds for a run, or for the maintenance of a member, while there are no faults."""
_GATE = 10.0
"""Seconds for which a rolling restart waits for a member. Without faults, it then follows the advice and repeats."""
_CONDITION = 60.0
"""Seconds for any other condition."""


class Violation(AssertionError):
    """One of the eight properties does not hold."""


class Soak:
    """``counts``: what has happened so far, for the summary.

    :param disks: the directory for the servers' disks and the controller's state.
    """

    def __init__(self, system: System, disks: Path, logs: Path, log: Callable[[str], None]) -> None:
        self.counts: Counter[str] = Counter()
        self._system, self._disks, self._logs, self._log = system, disks, logs, log
        self._network = Network()
        self._servers: dict[str, Server] = {}
        self._listed: list[Server] = []
        self._established: list[Server] = []  # the members when the cluster was last whole
        self._tolerated: Mapping[str, int] = {}  # the failures that those members tolerated
        self._source = Source(lambda: [server.address for server in self._listed])
        self._client = Client(system)
        self._options = self._default_options()
        self._has_faults = False
        self._last_change: float | None = None  # when a run of this step last may have changed the cluster
        self._check_last_run: Callable[[], None] = lambda: None
        self._memory, self._api, self._clock_error = str(disks / "state"), Relay(), 0.0
        self._running = ExitStack()  # they end with the soak's namespaces

    def keep_state_in_kubernetes(self) -> None:
        """Start an API server, which is then all that the runs share."""
        cluster = RealCluster(str(self._running.enter_context(own_cluster())))
        self._api = self._running.enter_context(relay_to(cluster, BRIDGE_ADDRESS))
        self._memory, os.environ["K8S_AUTH_HOST"] = "kubernetes://default", self._api.url

    def start(self) -> None:
        self._listed = [self._new_server(name) for name in first_servers(self._system.fewest_servers)]
        self._system.start_first(self._listed)
        self._converge(Step(RECOVER))
        self._client.acknowledged += self._system.create_data(self._listed[0])
        self._check_writes()
        self.counts.clear()

    def perform(self, step: Step) -> None:
        """Perform one step.

        :raises Violation: a property does not hold.
        """
        if step.fault != RECOVER:
            self._system.before_fault(step.fault, list(self._servers.values()))
        if step.unreachable:
            self._system.before_fault("cut", list(self._servers.values()))
        if not self._has_faults:
            self._tolerated = self._system.tolerated_failures(self._listed)
        size_before = len(self._established)
        self._last_change = None
        if step.fault == RECOVER:
            self._end_faults()
            self._converge(step)
        elif step.fault == ROLL:
            self._roll()
        else:
            self._has_faults = True
            self._inject(step)
            if _is_whole(self._run_with_operator(step, _RUN_UNDER_FAULTS)):
                self._confirm_whole()
        self._check_again()
        if not self._has_faults:
            self._check_writes()
            if len(self._listed) >= size_before:
                self._check_tolerance()
        if step.unbalance:
            self._system.unbalance(step.unbalance, self._listed)
        self.counts["steps"] += 1

    def summary(self) -> str:
        return ", ".join(f"{count} {what}" for what, count in sorted(self.counts.items()))

    def _check_again(self) -> None:
        """Repeat the checks of the last run, well after the last change and before the next fault."""
        if self._last_change is not None:
            time.sleep(max(0.0, self._last_change + self._system.detection_time - time.monotonic()))
            self._check_last_run()
            self.counts["late checks"] += 1

    def _watch(self) -> Callable[[], None]:
        """Return a function that checks for the harm that is particular to the system, from now on."""
        harm = self._system.watch(self._listed, list(self._servers.values()), self._network)

        def check() -> None:
            if found := harm():
                raise Violation(found)

        return check

    def _roll(self) -> None:
        """Reboot the listed servers, those that are down first, until the module ``maintenance`` fails."""
        for server in sorted(self._listed, key=lambda one: one.is_up):
            if not self._maintain(server, is_present=True):
                return
            quorums = self._quorums(self._voting_groups())
            server.kill()
            self._check_quorums(quorums)
            self._system.boot(server)
            self.counts["rolling restarts"] += 1
            if not self._maintain(server, is_present=False):
                # A record would keep the recovery from changing the cluster.
                self._maintain(server, is_present=False, force=True)
                return

    def _maintain(self, server: Server, is_present: bool, force: bool = False) -> bool:
        """Begin or end the maintenance of a server. Return False if that failed because of a fault."""
        # The read-only defaults of the mappings cannot be pickled.
        request = MaintenanceRequest(server.address, is_present, _GATE, force=force, machines={}, run_ids={})
        deadline = time.monotonic() + _RECOVERY
        while True:
            self._check_last_run = self._watch()
            run = self._start_run(Step(ROLL), request)
            result = run.result(_GATE + _RECOVERY)
            problem = result.get("msg") if result else "it did not end"
            self._log(f"  maintenance of {server.name} {'begins' if is_present else 'ends'}: {problem or 'ok'}")
            if not (problem and is_present):
                self._last_change = time.monotonic()
            self._check_last_run()
            if not problem or self._has_faults:
                return not problem
            if time.monotonic() > deadline:
                raise Violation(f"the rolling restart of a whole cluster failed: {problem}")
            for remedy in self._system.follow_stop_advice(problem, self._listed):
                self._log(f"  remedy: {remedy}")
                self.counts["remedies"] += 1

    def _start_run(self, step: Step, maintenance: MaintenanceRequest | None = None) -> Run:
        topology = {"topology": "soak", "strategy": "dns", "driver": self._system.driver, **self._options}
        self._clock_error *= -1
        return Run(topology, self._memory, self._logs / "controller.log", step, self._clock_error, maintenance)

    def _inject(self, step: Step) -> None:
        names = step.arguments
        if step.fault == "source":
            self._source.fault = names[0]
        elif step.fault == "api-down":
            self._api.is_down = True
        elif step.fault == "wrong-clock":
            self._clock_error = 3600.0
        elif step.fault == "wait":
            self._system.notice_faults(list(self._servers.values()))
        elif step.fault == "kill":
            self._servers[names[0]].kill()
        elif step.fault == "freeze":
            self._servers[names[0]].freeze()
        elif step.fault == "wipe":
            self._servers[names[0]].wipe()
            self._system.boot(self._servers[names[0]])
        elif step.fault in ("isolate", "isolate-all"):
            for pair in itertools.combinations(self._servers, 2):
                if set(names) <= set(pair):
                    self._network.cut(*pair)
        elif step.fault == "cut":
            self._network.cut(*names)
        elif step.fault == "cut-one-way":
            self._network.cut_one_way(*names)
        elif step.fault == "cut-controller":
            self._network.cut(CONTROLLER, names[0])
        elif step.fault == "list":
            self._list(names[0], step.unreachable)
        elif step.fault == "unlist":
            self._listed.remove(self._servers[names[0]])
        else:
            self._destroy(self._servers[names[0]], with_host=step.fault == "replace-host")
            self._list(names[1], step.unreachable)

    def _new_server(self, name: str) -> Server:
        self._network.add_host(name)
        self._servers[name] = Server(name, self._disks, self._logs)
        return self._servers[name]

    def _list(self, name: str, unreachable: Sequence[str]) -> None:
        self._listed.append(self._new_server(name))
        for other in unreachable:
            self._network.cut(name, other)
        self._system.boot(self._listed[-1])

    def _destroy(self, old: Server, with_host: bool) -> None:
        if with_host:
            self._network.unplug(old.name)
        old.wipe()
        self._listed.remove(old)

    def _end_faults(self) -> None:
        self._has_faults = False
        self._source.fault = None
        self._api.is_down, self._clock_error = False, 0.0
        self._network.heal()
        for server in self._servers.values():
            server.thaw()

    def _converge(self, step: Step) -> None:
        """Run the controller until the cluster is whole. Apply the stated remedies when runs make no progress."""
        seconds = self._system.recovery_time
        deadline = time.monotonic() + seconds
        before: Result | None = None
        while True:
            for server in self._listed:
                if not server.is_started:
                    self._system.boot(server)
            result = self._run_with_operator(step, _RECOVERY)
            step = Step(RECOVER)
            if _is_whole(result) and self._confirm_whole():
                break
            if time.monotonic() > deadline:
                last = f"{result['verdict']}\n{messages_of(result)}" if result else "it did not end"
                raise Violation(f"not whole {seconds:g} s after the faults ended. The last run: {last}")
            if result and before and not result["changed"] and result["refused"] == before["refused"]:
                for remedy in self._system.apply_remedies(result, list(self._servers.values()), self._options):
                    self._log(f"  remedy: {remedy}")
                    self.counts["remedies"] += 1
            before = result
            time.sleep(1)

        self._options = self._default_options()
        self._established = list(self._listed)
        for server in list(self._servers.values()):
            server.lost_data = False
            if server not in self._listed:
                self._servers.pop(server.name).wipe()

    def _run_with_operator(self, step: Step, timeout: float) -> Result | None:
        """Run the controller. If the step's operator then changes something, run it again. Return the last result."""
        result = self._run(step, timeout)
        servers = list(self._servers.values())
        staying = [one for one in self._listed if one in self._established and not one.lost_data]
        is_calm = not self._network.blocked and not any(one.is_frozen for one in servers)
        if not (step.operator and is_calm and all(one.is_up for one in staying)):
            return result
        joining = [one for one in self._listed if one not in staying]
        job = Job(staying, joining, [one for one in servers if one not in self._listed])
        has_intervened = False
        for command in self._system.intervene(step.operator, job):
            self._log(f"  operator: {command}")
            has_intervened = True
        if not has_intervened:
            return result
        self.counts["interventions between runs" if result else "interventions after killed runs"] += 1
        return self._run(Step("wait"), timeout)

    def _run(self, step: Step, timeout: float) -> Result | None:
        """Run the controller as the step says, and check what it did. Return the result unless it was killed."""
        check_harm = self._watch()
        quorums = self._quorums(self._voting_groups())
        runs = [self._start_run(step) for _number in range(2 if step.twice else 1)]
        if step.frozen and runs[0].freezes(timeout):
            self.counts["frozen runs"] += 1
            time.sleep(lease.DURATION + 2)
            runs.insert(0, self._start_run(Step("wait")))
        results = [run.result(timeout) for run in runs]
        # A connect in a mesh stores nothing on any node, and is allowed without the state.
        if self._api.is_down and any(one and one["changed" if one["keeps_table"] else "pruned"] for one in results):
            raise Violation("a run changed the cluster although it could not read its state")
        for result in results:
            self._record(result)
        if any(not result or result["changed"] or result["steps"] for result in results):
            self._last_change = time.monotonic()

        def check() -> None:
            check_harm()
            self._check_members(results)
            self._check_quorums(quorums)

        self._check_last_run = check
        check()
        for result in filter(None, results):
            self._system.after_run(result, self._listed)
        return results[0]

    def _record(self, result: Result | None) -> None:
        self.counts["runs"] += 1
        if not result:
            self.counts["killed runs"] += 1
            self._log("  run: killed")
            return
        self.counts["changes"] += len(result["pruned"]) + len(result["connected"])
        steps = [f"{step['operation'] or step['verb']} {step['node']} {step['state']}" for step in result["steps"]]
        refusals = [f"{refusal['node']} refused: {refusal['reason']}" for refusal in result["refused"]]
        self._log(f"  run: {'; '.join([str(result['verdict']), *steps, *refusals])}")
        with (self._logs / "controller.log").open("a") as log:
            print(messages_of(result), file=log)

    def _check_members(self, results: list[Result | None]) -> None:
        kept = {server.address for server in self._established if server in self._listed and not server.lost_data}
        pruned = {one["node"].rpartition("@")[2] for result in results if result for one in result["pruned"]}
        if kept & pruned:
            raise Violation(f"the run pruned {sorted(kept & pruned)}, which is listed and has its data")
        for server, groups in self._voting_groups().items():
            if server.address in kept and kept - groups[MEMBERS]:
                missing = sorted(kept - groups[MEMBERS])
                raise Violation(f"{server.name} no longer lists {missing}, which is listed and has its data")

    def _check_quorums(self, before: set[str]) -> None:
        # Two brokers have one link, which either end may open, so a cut in one direction need not part them.
        one_way = self._system.driver == "rabbitmq"
        lost = _wait_until_none(lambda: before - self._quorums(self._voting_groups(), one_way))
        if lost:
            groups = {server.name: groups for server, groups in self._voting_groups().items()}
            raise Violation(f"the run took away the quorum of {sorted(lost)}: {groups}")

    def _check_tolerance(self) -> None:
        """Wait until the servers tolerate as many failures as before. No further run may help them."""

        def losses() -> list[str]:
            now = self._system.tolerated_failures(self._listed)
            return [
                f"{name} tolerated {before} failures, and now {now.get(name, 'cannot be read')}"
                for name, before in self._tolerated.items()
                if now.get(name, -1) < before
            ]

        if found := _wait_until_none(losses, interval=1):
            raise Violation(f"the work is finished, but {'; '.join(found)}")
        if self._tolerated:
            self.counts["tolerance checks"] += 1

    def _voting_groups(self) -> dict[Server, VotingGroups]:
        found = {server: self._system.voting_groups(server) for server in self._servers.values() if server.is_up}
        return {server: groups for server, groups in found.items() if groups}

    def _quorums(self, groups_by_server: dict[Server, VotingGroups], one_way: bool = False) -> set[str]:
        """Return the groups in which some voter is connected to a majority, with ``one_way`` in either direction."""
        found, are_linked = set(), self._network.can_either_connect if one_way else self._network.are_connected
        for server, groups in groups_by_server.items():
            peers = {one.address for one in groups_by_server if are_linked(one.name, server.name)}
            found |= {name for name, voters in groups.items() if 2 * len(voters & peers) > len(voters)}
        return found

    def _confirm_whole(self) -> bool:
        """Check the verdict ``whole``. Return False if the cluster broke after the run, and a new run notices that."""
        for server in self._listed:
            peers = [one for one in self._listed if self._network.are_connected(one.name, server.name)]
            if server.is_up and peers == [server] and not self._system.sees_partitions_at_once:
                time.sleep(self._system.detection_time)
                if not _is_whole(self._run(Step("wait"), _RUN_UNDER_FAULTS)):
                    return False
            if not server.is_up or peers == [server]:
                raise Violation(f"the verdict is whole, but {server.name} is {'isolated' if server.is_up else 'down'}")
        deadline = time.monotonic() + _CONDITION
        while problem := self._system.health_problem(self._listed):
            self._log(f"  {problem}")
            if not _is_whole(self._run(Step("wait"), _RUN_UNDER_FAULTS)):
                return False
            if time.monotonic() > deadline:
                raise Violation(f"the verdict stays whole, but {problem}")
            time.sleep(1)
        self.counts["whole verdicts confirmed"] += 1
        return True

    def _check_writes(self) -> None:
        """Wait for one more acknowledged write, and then look for all of them."""
        if not self._system.stores_data:
            return
        self._client.write_to(self._listed)
        count = len(self._client.acknowledged)
        if _wait_until_none(lambda: len(self._client.acknowledged) == count):
            raise Violation(f"the verdict is whole, but no write was acknowledged for {_CONDITION:g} s")
        acknowledged = list(self._client.acknowledged)

        def problem() -> str:
            try:
                return lists_problem(acknowledged, self._system.stored_lists(self._listed[0]))
            except Exception as error:
                return f"the acknowledged writes cannot be read: {error!r}"

        if found := _wait_until_none(problem, interval=2):
            raise Violation(found)
        self.counts["acknowledged elements"] = len(acknowledged)

    def _default_options(self) -> Options:
        own = self._system.options()
        can_drain = "drain" in get_declared_options(self._system.driver).policy
        policy = {**_POLICY, "drain": can_drain}
        shared = {"config": self._source.config, "driver_config": {}, "policy": policy}
        return {key: {**values, **own.get(key, {})} for key, values in shared.items()}


def _is_whole(result: Result | None) -> bool:
    return result is not None and result["verdict"] == "whole"


def _wait_until_none[T](problem: Callable[[], T], interval: float = 0.2) -> T:
    """Poll until there is no problem, or the time is over. Return the last result."""
    deadline = time.monotonic() + _CONDITION
    while (found := problem()) and time.monotonic() < deadline:
        time.sleep(interval)
    return found
