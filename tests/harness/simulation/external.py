# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated program for the driver ``external``, and the runs that tests make against it."""

import json
from dataclasses import replace
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external import protocol
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.driver import ExternalDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._io.process import FinishedCommand
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import MaintenanceRun
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    info_result,
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from jsonschema import Draft202012Validator

from tests.harness.simulation import virtual_time

DEFINITIONS = json.loads((Path(__file__).parents[3] / "docs" / "external-protocol.schema.json").read_text())["$defs"]
SCHEMAS = {name: Draft202012Validator({"$defs": DEFINITIONS, **one}) for name, one in DEFINITIONS.items()}
ABSENT = object()


def present(fields):
    return {key: value for key, value in fields.items() if value is not ABSENT}


def entry(number, **fields):
    return present({"id": number, "name": f"n{number}", "address": f"127.0.0.{number}:70", "voter": True, **fields})


def nodes(numbers):
    return [Node(f"n{number}", f"127.0.0.{number}") for number in numbers]


class Cluster:
    """The members 1 to 3, led by 1. ``says`` replaces fields of a node's replies, and ``instead`` an operation."""

    def __init__(self, memory):
        self.memory = str(memory)
        self.members = {number: entry(number) for number in "123"}
        self.leader, self.version, self.dead = "1", 1, set()
        self.operations = list(protocol.OPERATIONS)
        self.writes, self.cut_off = None, set()
        self.says, self.instead, self.requests = {}, {}, []

    def read(self, number):
        if number in self.dead:
            return {"protocol": 1, "error": "connection refused", "refused": True}
        reply = {"cluster": None, "empty": True}
        if number in self.members:
            reply = {"cluster": "c", "id": number, "members": list(self.members.values()), "leader": self.leader}
            reply.update(confirmed=number == self.leader, position=9, list_version=str(self.version), run_id=number)
            reply.update(unreachable=sorted(self.dead & self.members.keys()), operations=self.operations)
            if self.writes is not None and number not in self.cut_off:  # the leader writes after reading its position
                reply["position"] += self.writes
                self.writes += number == self.leader
        return present({"protocol": 1, **reply, **self.says.get(number, {})})

    def change(self, request):
        SCHEMAS["request"].validate(request)
        operation, number = request["operation"], request["member"]["host"][-1]
        assert (request["node"]["host"][-1], request["list_version"]) == (self.leader, str(self.version))
        self.requests.append(f"{operation} {number}")
        if operation in self.instead:
            return self.instead.pop(operation)
        self.version += 1
        if operation == "hand_over":
            self.leader = number
        elif operation == "remove":
            del self.members[number]
        elif operation != "settle":
            learner = operation == "add" and "promote" in self.operations
            self.members[number] = entry(number, voter=not learner, learner=learner)
        return {"protocol": 1, "outcome": "done"}

    async def run_to_exit(self, *_arguments, stdin):
        request = json.loads(stdin)
        reply = self.read(request["node"]["host"][-1]) if request["operation"] == "read" else self.change(request)
        if isinstance(reply, Exception):
            raise reply
        return reply if isinstance(reply, tuple) else FinishedCommand(json.dumps(reply).encode(), b"", None, False)

    def topology(self, lost=(), paused_until=None, remove=None, **policy):
        policy = {"absent_for": 0, "prune_live": True, "drain": True, "max_prune": "100%", **policy}
        source = {"topology": "db", "strategy": "static", "config": {"nodes": []}, "paused_until": paused_until}
        config = {"argv": ["sh"], "lost": list(lost)}
        topology = parse_topology({**source, "driver": "external", "driver_config": config, "policy": policy})
        return replace(topology, policy=replace(topology.policy, remove=remove))

    def _run(self, numbers, work, check, options):
        async def poll(_attempt, _delay):
            return Discovery.complete(nodes(numbers))

        topology, record = self.topology(**options), RunRecord("db", False, check)
        state = open_state(topology, self.memory)
        virtual_time.run(work(Reconciler(topology, ExternalDriver(topology), record, poll, state)))
        return record

    def converge(self, numbers, check=False, **options):
        return membership_result(self._run(numbers, lambda one: one.converge(check, 5), check, options))

    def maintain(self, name, begin=True):
        async def poll():
            return Discovery.complete(nodes(self.members))

        topology, request = self.topology(), MaintenanceRequest(name, begin, wait_timeout=5)
        state = open_state(topology, self.memory)
        virtual_time.run(MaintenanceRun(topology, request, ExternalDriver(topology), state, poll, [].append).run())

    def inspect(self, numbers="123", **options):
        return self._run(numbers, Reconciler.inspect, False, options)

    def may_stop(self, numbers="123", **options):
        decisions = info_result(self.inspect(numbers, **options))["ok_to_stop"]
        return "".join(name[1] for name, one in decisions.items() if one["ok"])
