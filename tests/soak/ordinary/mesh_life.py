# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ordinary events of an Erlang mesh. ``events.py`` explains their arguments."""

import asyncio
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy_options import POLICY_SPEC

from tests.soak.ordinary.application import Application
from tests.soak.ordinary.figures import Figures
from tests.soak.ordinary.join_checks import LONGEST_OUT, OUT, JoinChecks
from tests.soak.ordinary.journal import STOPPED, Entry
from tests.soak.ordinary.leave_checks import REPEATED, LeaveChecks
from tests.soak.ordinary.life import LONG, Life
from tests.soak.ordinary.link_checks import JUDGED_AFTER, LinkChecks
from tests.soak.ordinary.mesh import Mesh
from tests.soak.ordinary.outages import Outages
from tests.soak.ordinary.partial_joins import PartialJoins
from tests.soak.ordinary.pods import Pod, Pods
from tests.soak.ordinary.round_checks import Problem
from tests.soak.ordinary.settings import Settings
from tests.soak.ordinary.sources import ABSENT, NOT_READY, READY, TERMINATING
from tests.soak.systems.erlang import COOKIE

_FEWEST, _MOST = 5, 8


class MeshLife(Life):
    def __init__(self, settings: Settings, disks: Path, logs: Path, log: Callable[[str], None]) -> None:
        super().__init__(settings, disks, logs, log)
        self._pods, self._mesh = Pods(self), Mesh(self.history)
        self._joins = JoinChecks(self._mesh, settings.controller == "loop", settings.has_loop)
        self._links, self._leaves = LinkChecks(self._mesh), LeaveChecks(self._mesh)
        self._application = Application(self.history, must_keep_state=settings.has_loop)
        self._partial_joins = PartialJoins(self._mesh)
        self._size = _FEWEST
        self._notes: list[float] = []
        self._extra: list[Pod] = []

    async def start_cluster(self) -> None:
        policy: dict[str, object] = {"allow_empty": True} if self.settings.allow_empty else {}
        if self.settings.handover and "handover_for" in POLICY_SPEC:
            policy["handover_for"] = "30m"
        config = {**self.listing.config, "node_basename": "app"}
        self.options.update(driver="erlang", config=config, driver_config={"cookie": COOKIE}, policy=policy)
        await self._add(self._size)
        self.start_controller()
        await self.next_round()
        await self.settle()

    def record(self, entry: Entry) -> None:
        self._application.record(entry)
        self._joins.measure_time_out(entry["time"])
        if entry["kind"] == "broadcast":
            return  # these are many, and change no link
        if entry["kind"] == "event" and entry["event"]["event"] == "note" and " caches " in entry["event"]["reason"]:
            self._notes.append(entry["time"])
        self._leaves.record(entry)
        self._links.record(entry)
        self._mesh.record(entry)
        self._joins.record(entry)
        self._partial_joins.record(entry)

    def check(self, now: float) -> Iterator[Problem]:
        self._mesh.update(now)
        yield from self._joins.check(now)
        yield from self._partial_joins.check(now)
        yield from self._links.check(now)
        yield from self._leaves.check()
        yield from self._application.check()

    async def settle(self) -> None:
        while True:
            await self._until_meshed()
            if OUT in self.problems or not await self.wait_for(lambda: self._mesh.missing, JUDGED_AFTER):
                break
        for pod in self._pods.all:
            pod.is_taken = False

    def member_addresses(self) -> set[str]:
        return {pod.server.address for pod in self._pods.all}

    def figures(self) -> Figures:
        counts = {**self.counts, **self._application.count(time.time()), **self._leaves.count(), **self._links.counts}
        counts.update(self._partial_joins.counts)
        lost = {step: self._application.lost[step] for step in self.history.steps}
        return Figures(counts, self._joins.delays, self._joins.longest_out, lost)

    def summary(self) -> str:
        return str(self.figures())

    async def rolling(self, count: int, lag: int) -> None:
        """Replace the oldest nodes one by one, so slowly that some old node is draining for 15 minutes."""
        old = self._take(0, count)
        for previous, pod in zip([None, *old], old, strict=False):
            self._pods.publish({pod: TERMINATING})
            if previous:
                await self._remove(previous)
            await self._add(1, lag)
            await self._stretch_once_meshed(LONG / len(old))
        await self._remove(old[-1])

    async def fast_rolling(self, surge: int, drain: int, lag: int) -> None:
        """Replace all nodes, ``surge`` at a time. Like Kubernetes, it waits for ready pods and not for the mesh."""
        removals = []
        for left in range(self._size, 0, -surge):
            if old := [pod for pod in self._pods.all if not pod.is_taken][: min(surge, left)]:
                for pod in old:
                    pod.is_taken = True
                await self._add(len(old), lag)
                removals += [asyncio.ensure_future(self._retire(pod, drain, lag)) for pod in old]
                await asyncio.sleep(1)
        await asyncio.gather(*removals)

    async def cached_rolling(self, surge: int, drain: int) -> None:
        """Replace all nodes behind a DNS cache. With another source than DNS, only the pollers see the cache."""
        with self._pods.dns.resolver.caching(self.logs):
            self.journal.write("cache", running=self.settings.source == "dns")
            await self.fast_rolling(surge, drain, 0)
            await self._until_meshed()
            await self.require(self._pods.dns.resolver.is_cache_current, "the expiry of the cached answer")
        self.journal.write("cache", running=False)
        if self.settings.has_loop:
            await self._check_cache_note()

    async def recreate(self, seconds: int, lag: int) -> None:
        await asyncio.gather(*(self._retire(pod, 0, lag) for pod in self._take(0, self._size)))
        await asyncio.sleep(seconds)
        await self._add(self._size, lag)

    async def restart_all(self) -> None:
        """Restart each node in place, between two runs."""
        await self._controller.stop()
        for pod in self._take(0, self._size):
            self._pods.crash(pod)
            await self._pods.boot(pod)
        self.start_controller()

    async def blue_green(self, drain: int) -> None:
        """Start a second set of nodes, and switch the source to it. The old side drains for 15 minutes."""
        old, new = self._take(0, self._size), [self._pods.create() for _number in range(self._size)]
        await asyncio.gather(*map(self._pods.boot, new))
        switched = time.time()
        self._pods.publish({**dict.fromkeys(old, ABSENT), **dict.fromkeys(new, READY)})
        await self._until_meshed()
        if self.settings.has_controller:
            await self._check_old_side(old, new, switched)
        if "handover_for" not in self.options["policy"]:
            self._application.kept_apart.update(pod.name for pod in old)
        await self._stretch_once_meshed(LONG, switched)
        await asyncio.sleep(drain)
        await asyncio.gather(*map(self._remove, old))

    async def scale_up(self, count: int, lag: int) -> None:
        count = min(count, _MOST - self._size)
        if not count:
            await self.scale_down(1, 0, lag)
            count = 1
        self._size += count
        await self._add(count, lag)

    async def start_together(self, count: int, tenths: int) -> None:
        """Replace pods with others that are listed before they boot, ``tenths`` of a second apart."""
        old = self._take(0, count)
        new = [self._pods.create() for _pod in old]
        self._pods.publish(dict.fromkeys(new, READY))

        async def boot(number: int) -> None:
            await asyncio.sleep(number * tenths / 10)
            await self._pods.boot(new[number])

        await asyncio.gather(*map(boot, range(len(new))))
        await asyncio.gather(*(self._retire(pod, 2, 0) for pod in old))

    async def scale_down(self, count: int, drain: int, lag: int) -> None:
        """Remove the oldest nodes. A cluster that has its smallest size grows again afterwards."""
        old = self._take(0, min(count, max(1, self._size - _FEWEST)))
        replaced = max(0, _FEWEST - (self._size - len(old)))
        self._size += replaced - len(old)
        await asyncio.gather(*(self._retire(pod, drain, lag) for pod in old))
        await self._add(replaced, lag)

    async def resize(self) -> None:
        self._extra = [pod for pod in self._extra if pod in self._pods.all]
        self._size += -1 if self._extra else 1
        if self._extra:
            await self._retire(self._extra.pop(), 0, 0)
        else:
            await self._add(1)
            self._extra = self._pods.all[-1:]

    async def zero(self, drain: int) -> None:
        """Scale to zero for 15 minutes, with ``policy.allow_empty``, and back."""
        await self.set_allow_empty(True)
        old = self._take(0, self._size)
        self._pods.publish(dict.fromkeys(old, TERMINATING))
        await asyncio.sleep(drain)
        await asyncio.gather(*map(self._remove, old))
        await self.stretch(LONG, (), time.time())
        await self._add(self._size)

    async def crash_loop(self, node: int, times: int, seconds: int) -> None:
        """Kill a node several times. It stays listed after the first crash, and is not ready after the others."""
        for pod in self._take(node):
            for number in range(times):
                self._pods.crash(pod)
                self._pods.publish({pod: NOT_READY if number else READY})
                await asyncio.sleep(seconds)
                await self._pods.boot(pod)
                self._pods.publish({pod: READY})
                await asyncio.sleep(seconds if number < times - 1 else 0)

    async def freeze(self, node: int, seconds: float) -> None:
        for pod in self._take(node):
            await self._pods.freeze(pod, seconds)

    async def long_freeze(self, node: int) -> None:
        """Freeze a node until the members have dropped it."""
        await self.freeze(node, 1.25 * self.settings.ticktime + 2)

    async def blip(self, node: int, seconds: int) -> None:
        for pod in self._take(node):
            await self._pods.cut_off(pod, seconds)

    async def lost_host(self, node: int, lag: int, reuse: int) -> None:
        """Let a host die without closing its connections. With ``reuse``, its replacement gets the same address."""
        for pod in self._take(node):
            self._pods.lose_host(pod)
            await asyncio.sleep(lag)
            self._pods.forget(pod)
            await self._add(1, host=pod.server.name if reuse else "")

    async def reuse(self, node: int, seconds: int) -> None:
        """Replace a pod with another one at the same address."""
        for pod in self._take(node):
            await self._retire(pod, 0, 0)
            await asyncio.sleep(seconds)
            await self._add(1, host=pod.server.name)

    async def dead_address(self, node: int, seconds: int) -> None:
        """Replace a pod whose address stays listed."""
        for pod in self._take(node):
            await self._pods.shut_down(pod)
            await asyncio.gather(self._add(1), asyncio.sleep(seconds))
            self._pods.forget(pod)

    async def unlucky_join(self) -> None:
        """Add a node. The first two members to which it is linked end before the mesh forms."""
        members, new = self._take(0, self._size), self._pods.create()
        self._pods.set_traps(members, new)
        await self._pods.boot(new)
        self._pods.publish({new: READY})

        def ended() -> list[Pod]:
            return [pod for pod in members if pod in self._pods.all and self.history.states[pod.name] == STOPPED]

        for _number in range(2):
            await self.require(lambda: ended() or OUT in self.problems, f"a connect of {new.name}")
            for pod in ended()[:1]:
                pod.state = STOPPED
                await self.require(lambda one=pod: not one.server.is_started, f"the end of {pod.name}")
                await self._remove(pod)
        self._pods.clear_traps()
        await self._until_meshed()
        await self._add(self._size - len(self._pods.all))

    async def unlisted(self, node: int, seconds: int) -> None:
        """Let a node run unlisted until it is pruned, and for ``seconds`` more. Then replace it.

        Meanwhile, the policy has no delay, and no limit that earlier events could have used up.
        """
        (pod,), usual = self._take(node), self.options["policy"]
        self.options["policy"] = {"absent_for": "0", "max_prune": "100%"}
        await self._controller.stop()
        self._pods.publish({pod: ABSENT})
        self.start_controller()
        if self.settings.has_controller:
            await self._check_prune(pod)
        await asyncio.sleep(seconds)
        await self.restart_controller(0, 0)  # the next process must leave the node alone too
        await self.next_round()
        await self._remove(pod)
        self.options["policy"] = usual
        await self.restart_controller(0, 0)
        await self._add(1)

    async def guests(self, node: int, count: int, basename: str = "guest") -> None:
        """Let nodes outside the policy's scope connect to a member, and stay during a deploy of another member."""
        (member,), guests = self._take(node), [self._pods.create() for _number in range(count)]
        for guest in guests:
            guest.visits, guest.basename = member.name, basename
        await asyncio.gather(*map(self._pods.boot, guests))
        await self.rolling(1, 0)
        if self.settings.has_controller:
            await self._check_guests({guest.name for guest in guests if basename == "app"})
        for guest in guests:
            if guest.name in self._leaves.left or not self._mesh.is_linked(guest.name, member.name):
                self.report("guest", f"{guest.name} was never listed, but has lost its link to {member.name}")
        await asyncio.gather(*map(self._remove, guests))

    async def runners(self, node: int, count: int) -> None:
        """Like ``guests``, but the nodes have the members' basename, as FLAME runners do."""
        await self.guests(node, count, "app")

    async def flap(self, node: int, times: int, seconds: int) -> None:
        """Let a running node lose all its links, and again ``seconds`` after they are back."""
        for pod in self._take(node):
            for number in range(times):
                await asyncio.sleep(seconds if number else 0)
                await self._pods.drop_links(pod)
                await self._until_meshed()

    async def chat_down(self, node: int, hours: int) -> None:
        await Outages(self, self._pods).chat_down(*self._take(node), *self._take(0), hours)

    async def balancer_down(self, node: int) -> None:
        await Outages(self, self._pods).balancer_down(*self._take(node))

    async def rolling_gives_up(self) -> None:
        await Outages(self, self._pods).rolling_gives_up()

    async def stays_down(self, node: int) -> None:
        for pod in self._take(node):
            self._pods.crash(pod)
            await self.stretch(LONG, [one.name for one in self._pods.all], time.time(), must_alert=True)
            await self._pods.boot(pod)

    async def stays_empty(self) -> None:
        await self.set_allow_empty(False)
        self._pods.publish(dict.fromkeys(self._pods.all, ABSENT))
        await self.stretch(LONG, (), time.time(), must_alert=True)
        self._pods.publish(dict.fromkeys(self._pods.all, READY))

    def _take(self, first: int, count: int = 1) -> list[Pod]:
        """Reserve pods for an event until the end of the step."""
        free = [pod for pod in self._pods.all if not pod.is_taken]
        taken = free[first % len(free) :][:count] if free else []
        for pod in taken:
            pod.is_taken = True
        return taken

    async def _add(self, count: int, lag: int = 0, host: str = "") -> None:
        async def add(pod: Pod) -> None:
            self._pods.publish({pod: NOT_READY})
            await self._pods.boot(pod)
            await asyncio.sleep(lag)
            self._pods.publish({pod: READY})

        await asyncio.gather(*(add(self._pods.create(host)) for _number in range(count)))

    async def _retire(self, pod: Pod, drain: int, lag: int) -> None:
        """Stop a pod after ``drain`` seconds. The source reports that after ``lag`` seconds, which can be later."""

        async def unlist() -> None:
            await asyncio.sleep(lag)
            self._pods.publish({pod: TERMINATING})

        async def stop() -> None:
            await asyncio.sleep(drain)
            await self._pods.shut_down(pod)

        await asyncio.gather(unlist(), stop())
        self._pods.forget(pod)

    async def _remove(self, pod: Pod) -> None:
        await self._pods.shut_down(pod)
        self._pods.forget(pod)

    async def _until_meshed(self) -> None:
        await self.require(lambda: OUT in self.problems or not (self._mesh.missing or self._mesh.silence), "the mesh")

    async def _stretch_once_meshed(self, seconds: float, since: float = 0.0) -> None:
        await self._until_meshed()
        listed = self.history.healthy_nodes
        await self.stretch(seconds, listed, since or max(self.history.healthy[node].since for node in listed))

    async def _check_cache_note(self) -> None:
        """Check that a loop which reads DNS notes the cache once. The note can wait for the end of a round."""

        def count() -> int:
            return sum(one > self.history.running.since for one in self._notes)

        if not await self.wait_for(lambda: count() == int(self.settings.source == "dns"), LONGEST_OUT):
            self.report("cache note", f"the loop reads {self.settings.source}, and has noted a cache {count()} times")

    async def _check_guests(self, names: set[str]) -> None:
        """Check that the cluster is whole beside guests, and that those in the policy's scope are reported."""

        def is_reported() -> bool:
            result = self.history.rounds[-1]["result"]
            reported = {node for one in result["findings"] if one["code"] == "guests" for node in one["nodes"]}
            return result["verdict"] == "whole" and reported == names

        if not await self.wait_for(is_reported, self.settings.interval + LONGEST_OUT):
            self.report("guest", f"no round is whole, and reports {sorted(names)} as its guests")

    async def _check_prune(self, pod: Pod) -> None:
        """Check that an unlisted node is pruned, and that its return is reported."""
        first = len(self.history.rounds)

        def is_reported() -> bool:
            results = [one["result"] for one in self.history.rounds[first:]]
            return any(
                result["verdict"] == "not_whole"
                and any((one["node"], one["reason"]) == (pod.name, "reconnects") for one in result["refused"])
                and any(one["code"] == "node_returns" for one in result["findings"])
                for result in results
            )

        await self.require(lambda: pod.name in self._leaves.left, f"the prune of {pod.name}")
        if self.settings.setup == "us" and not self.settings.resend_for:
            self._application.kept_apart.add(pod.name)
        elif not await self.wait_for(lambda: is_reported() or REPEATED in self.problems, LONGEST_OUT):
            self.report("unreported return", f"{LONGEST_OUT:g} s after its prune, no round reports {pod.name} as back")

    async def _check_old_side(self, old: list[Pod], new: list[Pod], switched: float) -> None:
        """Check that the old side is linked to the new side with ``handover_for``, and is otherwise reported."""

        def is_handled() -> bool:
            results = [one["result"] for one in self.history.rounds if one["time"] > switched]
            removed = {pair["node"] for result in results for pair in result["pruned"]}
            apart = [pod for pod in old if pod.name not in removed and not self._mesh.is_linked(pod.name, new[0].name)]
            is_reported = any(one["code"] == "former_members" for result in results for one in result["findings"])
            return not apart or (is_reported and "handover_for" not in self.options["policy"])

        if not await self.wait_for(is_handled, LONGEST_OUT):
            lacks = "is not linked" if "handover_for" in self.options["policy"] else "has no finding former_members"
            self.report("old side", f"after {LONGEST_OUT:g} s, the old side of the deploy runs apart and {lacks}")
