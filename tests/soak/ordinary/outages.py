# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events in which a node stays down while something else has failed too. The chat must hear of each.

Trouble needs minutes, so these events move the stored timers into the past.
"""

import asyncio
import json
import time
from collections.abc import Callable

from ansible_collections.selfheal.cluster.plugins.module_utils._model.trouble import HOOK
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import iso_time, now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State

from tests.harness.ansible.command import Ansible, Run
from tests.harness.http_service import status
from tests.soak.ordinary.life import Life
from tests.soak.ordinary.pods import Pod, Pods
from tests.soak.ordinary.recorder import TOPOLOGY
from tests.soak.ordinary.webhook import find_open_troubles, read_state

_SECONDS = 600
"""More than the limit of any trouble in these events."""


class Outages:
    def __init__(self, life: Life, pods: Pods) -> None:
        if not (life.balancer and life.chat):
            life.fail("settings", "this event needs the setting hook=1")
        self._life, self._pods, self._balancer, self._chat = life, pods, life.balancer, life.chat
        self._memory = life.disks / "state"

    async def chat_down(self, pod: Pod, other: Pod, hours: int) -> None:
        """Let a node die while the chat is down. The balancer must still follow the restart of another node."""
        life, self._chat.fault = self._life, status(503)
        attempts = len(self._chat.requests)
        self._pods.crash(pod)
        await self._let_time_pass_for(pod.name)
        await life.require(lambda: len(self._chat.requests) > attempts, "an attempt to post the trouble")
        if hours:
            await self._let_time_pass_for(HOOK)
            self._change_state(lambda state: _age_backlog(state, hours))
        known = len(self._balancer.events)
        self._pods.crash(other)
        await self._pods.boot(other)

        def has_followed() -> bool:
            return ("member_joined", other.name) in [
                (one["event"], one["node"]) for one in self._balancer.events[known:]
            ]

        await life.require(has_followed, "the balancer's update while the chat is down")
        self._chat.fault = None
        await self._until_heard(pod.name)
        await self._repair(pod)

    async def balancer_down(self, pod: Pod) -> None:
        self._balancer.fault = status(503)
        self._pods.crash(pod)
        await self._let_time_pass_for(pod.name)
        await self._until_heard(pod.name)
        await self._let_time_pass_for(HOOK)
        await self._until_heard(HOOK)
        self._balancer.fault = None
        await self._repair(pod)

    async def rolling_gives_up(self) -> None:
        """Run the playbook ``rolling`` with a task after which the first member does not come back."""
        life, turn = self._life, self._life.disks / "turn"
        task = f"echo {{{{ rolling_node.name }}}} >{turn}.new; mv {turn}.new {turn}"
        task += f"; while [ -e {turn} ]; do sleep 0.1; done"
        (life.disks / "stop.yml").write_text(json.dumps([{"ansible.builtin.raw": task}]))
        options = "rolling_tasks=stop.yml rolling_wait_timeout=10"
        rolling = asyncio.ensure_future(self._run("ansible-playbook", "selfheal.cluster.rolling", "-e", options))
        await life.require(lambda: turn.exists() or rolling.done(), "the task of the rolling restart")
        if rolling.done():
            life.fail("rolling", rolling.result().output)
        (pod,) = (one for one in self._pods.all if one.name == turn.read_text().strip())
        self._pods.crash(pod)
        turn.unlink()
        await life.next_round()
        if not rolling.done() and pod.name in read_state(self._memory)["troubles"][0]:
            life.report("chat", f"{pod.name} has a timer while the rolling restart is waiting for it")
        if (await rolling).code != 2:
            life.fail("rolling", rolling.result().output)
        await self._let_time_pass_for(pod.name)
        await self._until_heard(pod.name)
        await self._repair(pod)
        options = f"topology={TOPOLOGY} node={pod.name} state=absent"
        (await self._run("ansible", "localhost", "-m", "selfheal.cluster.maintenance", "-a", options)).ok()

    async def _run(self, command: str, *arguments: str) -> Run:
        return await asyncio.to_thread(Ansible(self._life.disks).run, command, "-i", "soak.cluster.yml", *arguments)

    async def _let_time_pass_for(self, subject: str) -> None:
        await self._life.require(lambda: subject in read_state(self._memory)["troubles"][0], f"the timer of {subject}")

        def age_timer(state: State) -> None:
            timer = state.troubles.timers[subject]
            aged = timer._replace(since=timer.since - _SECONDS, due=timer.due - _SECONDS)
            state.troubles = state.troubles._replace(timers={**state.troubles.timers, subject: aged})

        self._change_state(age_timer)
        await self._life.require(
            lambda: read_state(self._memory)["troubles"][0][subject][2], f"the trouble of {subject}"
        )

    async def _until_heard(self, subject: str) -> None:
        def is_heard() -> bool:
            troubles = find_open_troubles(self._chat).values()
            return any(subject in one["nodes"] or f"{subject} has failed" in one["text"] for one in troubles)

        await self._life.require(is_heard, f"the chat to hear of {subject}")

    async def _repair(self, pod: Pod) -> None:
        """Start the node, let ten quiet minutes pass, and wait until the chat knows that all trouble is over."""

        def forget_series(state: State) -> None:
            state.troubles = state.troubles._replace(crashes={}, relapses={})

        await self._pods.boot(pod)
        self._change_state(forget_series)
        await self._life.require(lambda: not find_open_troubles(self._chat), "the end of the trouble in the chat")

    def _change_state(self, change: Callable[[State], None]) -> None:
        (file,) = self._memory.glob("*/state.json")
        StateFiles(str(file.parent)).update(change, now(), False)


def _age_backlog(state: State, hours: int) -> None:
    """Make the events for which the hook has failed look as they do after so many hours."""
    assert state.backlog
    failing = {key: one._replace(times=60 * hours) for key, one in state.hook_attempts.items() if one.due}
    then = iso_time(time.time() - 3600 * hours)
    events = tuple({**one, "time": then} if one["id"] in failing else one for one in state.backlog.events)
    state.backlog, state.hook_attempts = state.backlog._replace(events=events), {**state.hook_attempts, **failing}
