# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts about a run that are not options of its topology. An action plugin or a module reads them as it starts."""

import json
import os
import re
import socket
from collections.abc import Mapping, Sequence
from enum import Enum
from typing import Any, NamedTuple

from .._model.given_names import NamedHosts
from .awx_job import AwxJob, read_launch

SCHEDULE_VARIABLE = "SELFHEAL_CLUSTER_SCHEDULE"
"""The role ``schedule`` sets this environment variable to the schedule's name."""
CONTEXT_VARIABLE = "SELFHEAL_CLUSTER_CONTEXT"
"""Gives a module in another process the facts that only the play knows."""
_TRIAL_VARIABLE = "SELFHEAL_CLUSTER_TRIAL"
"""The role sets this in a trial, except in AWX."""
_CRONJOB_POD = re.compile(r".+-[0-9]{8}-[a-z0-9]{5}|(?=.{63}$).+-[0-9]{5,8}[a-z0-9]{5}")
"""A CronJob names each Job after the minutes since 1970. In a pod's name, that is cut to 58 characters."""


class RunMode(Enum):
    INSPECT = "inspect"  # plan from one discovery
    CHECK = "check"  # also confirm, to predict a real run
    APPLY = "apply"


class RunContext(NamedTuple):
    """What has started a run, and what its play knows.

    ``job``: the ID of the AWX job or the pod whose container ends with the run, if any.
    ``schedule``: the name of the schedule that has started the run, outside AWX.
    ``is_trial``: whether the role ``schedule`` tries a project with this run.
    ``inventories``: the play's inventory sources.
    ``command``: the start of a command line for the same project and state. Empty if no inventory has the topology.
    ``limit``: the topology's name in the inventory. Its state may have another name.
    ``is_reported``: whether the playbook will print a report, which replaces most warnings.
    ``needs_lasting_state``: whether the task may change a cluster only with a state that outlives the AWX job.
    ``skips_writes``: whether updates change only this run's copy of the state, as in check mode.
    """

    job: str = ""
    is_scheduled: bool = False
    schedule: str = ""
    is_trial: bool = False
    awx: AwxJob | None = None
    inventories: Sequence[str] = ()
    named_hosts: NamedHosts = frozendict()
    is_reported: bool = False
    needs_lasting_state: bool = False
    skips_writes: bool = False
    command: str = ""
    limit: str = ""

    def requiring_lasting_state(self) -> RunContext:
        """Require a lasting state in a user's own AWX job. The role ``schedule`` checks its jobs' state itself."""
        return self._replace(needs_lasting_state=bool(self.awx and not self.awx.templates))

    def to_environment(self) -> dict[str, str]:
        """Return the environment variable from which ``read_run_context`` takes the play's facts in a child process."""
        facts = {name: getattr(self, name) for name in _OF_PLAY if getattr(self, name)}
        facts |= {"launch": self.awx._asdict()} if self.awx else {}
        return {CONTEXT_VARIABLE: json.dumps(facts, default=str)} if facts else {}


BY_HAND = RunContext()
_OF_PLAY = ("is_scheduled", "inventories", "named_hosts", "is_reported", "needs_lasting_state", "command", "limit")


def read_run_context(variables: Mapping[str, Any] = frozendict(), added: dict[str, str] | None = None) -> RunContext:
    """Return the context of this process.

    :param variables: the task's variables. Without them, the play's facts come from the parent process.
    :param added: environment variables that apply to the run, but that this process does not have.
    """
    environment, host = os.environ | (added or {}), socket.gethostname()
    facts = json.loads(environment.get(CONTEXT_VARIABLE, "{}"))
    launch, schedule = facts.pop("launch", {}), environment.get(SCHEDULE_VARIABLE, "")
    if variables:
        facts = {"inventories": tuple(map(str, variables.get("ansible_inventory_sources") or ()))}
    is_scheduled = facts.pop("is_scheduled", bool(schedule))  # sudo and SSH drop the schedule's own variables
    context = RunContext("", is_scheduled, schedule, _TRIAL_VARIABLE in environment, **facts)
    if environment.get("JOB_ID") and (environment.get("AWX_HOST") or environment.get("AWX_PRIVATE_DATA_DIR")):
        awx = AwxJob(**{**(read_launch(variables) or launch), "id": environment["JOB_ID"]})
        is_trial = context.is_trial or awx.is_trial
        return context._replace(job=f"awx-{awx.id}", is_scheduled=awx.is_scheduled, is_trial=is_trial, awx=awx)
    if environment.get("KUBERNETES_SERVICE_HOST") and (schedule or _CRONJOB_POD.fullmatch(host)):
        return context._replace(job=host, is_scheduled=True)
    return context
