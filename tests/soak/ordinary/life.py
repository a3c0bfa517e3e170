# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A soak of ordinary life: events that need no person, while a controller with default settings runs all the time.

It fails on any of these:

1. A run or round fails although a listed node answers, a step is held, or a message blames a wrong cause.
2. A shipped alert would fire. After the events that are not ordinary, it fails if no alert would fire.
3. The cluster is not complete again in time. For Erlang, see ``*_checks.py`` and ``application.py``.
4. With the setting ``hook``: the member list that a webhook builds from the events differs from the cluster's, or
   an event fails the checks of ``webhook.py``.

Alerts need minutes, so an event can stretch a moment on the alert clock. It chooses a moment whose state would last in
real life, such as the drain of a node, and first waits for a round that has seen this state.
"""

import asyncio
import time
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any, NoReturn

from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps.lease import DURATION

from tests.harness.http_service import status
from tests.soak.ordinary.alerts import find_firing_alerts
from tests.soak.ordinary.controller import RUN_GAP, Controller, converge_by_hand
from tests.soak.ordinary.events import OUTAGES, Event, Overlap
from tests.soak.ordinary.history import History
from tests.soak.ordinary.journal import Entry, Journal
from tests.soak.ordinary.network import PodNetwork
from tests.soak.ordinary.recorder import TOPOLOGY
from tests.soak.ordinary.round_checks import Problem, check_report
from tests.soak.ordinary.settings import Settings
from tests.soak.ordinary.sources import DnsListing, Listing, PodListing, ProjectListing
from tests.soak.ordinary.webhook import (
    check_chat,
    check_lists,
    find_open_troubles,
    find_symptoms,
    read_state,
    start_receivers,
)
from tests.soak.soak import Violation

LONG = 900.0
"""Seconds on the alert clock for a deploy, and for a state that lasts."""
PATIENCE = 240.0
"""Seconds for a condition that has no limit of its own."""
_ROUNDS_BEHIND = 5
"""More rounds than any removal takes in a soak."""
_POLL_INTERVAL = 0.25
_RECEIVER_OUTAGE = 8.0
_SETTLES_WITHIN = 3.0
"""Seconds after a change from which a round sees its final effect."""


class FailedStep(Violation):
    """A check has failed, but the step was finished, so that another step can follow."""


class Life(ABC):
    """``counts``: what has happened so far, for the summary. ``options``: the topology that the controller runs."""

    can_resize = True

    def __init__(self, settings: Settings, disks: Path, logs: Path, log: Callable[[str], None]) -> None:
        self.counts: Counter[str] = Counter()
        self.settings, self.disks, self.logs, self.log = settings, disks, logs, log
        self.network = PodNetwork()
        self.journal, self.history = Journal(logs / "journal.jsonl"), History()
        self.listing: Listing = {
            "dns": DnsListing,
            "kubernetes": lambda: PodListing(disks / "kubernetes", logs / "kube-apiserver.log"),
            "project": lambda: ProjectListing(disks / "project"),
        }[settings.source]()
        strategy = "command" if settings.source == "project" else settings.source
        self.options: dict[str, Any] = {"topology": TOPOLOGY, "strategy": strategy}
        self._warned_by_hand = False
        self._controller = Controller(settings, self.journal, disks / "state", logs / "controller.log")
        self.problems: dict[str, str] = {}  # the first failure of each check
        self._stretches: dict[float, float] = {}
        self._must_alert = False
        self._began = time.time()
        self.balancer, self.chat = start_receivers(disks) if settings.hook else (None, None)
        self._first_members: set[str] = set()
        self._checked_lists: set[str] = set()
        self._checked_events: set[str] = set()

    @abstractmethod
    async def start_cluster(self) -> None:
        """Complete ``options``, and start the first nodes and the controller."""

    @abstractmethod
    async def settle(self) -> None:
        """Wait until the cluster is complete, or report that it is not."""

    @abstractmethod
    def record(self, entry: Entry) -> None:
        """Process a journal entry, which the history has recorded already."""

    @abstractmethod
    async def resize(self) -> None:
        """Add a node, or remove the node that the last call has added."""

    @abstractmethod
    def member_addresses(self) -> set[str]:
        """Return the addresses of the members that :meth:`settle` has found in the cluster."""

    def check(self, now: float) -> Iterable[Problem]:
        """Return what the checks of this system have found."""
        return ()

    def start(self) -> None:
        self._run(self.start_cluster)
        self._run(self._note_first_members)
        self.counts.clear()

    def perform(self, step: Overlap) -> None:
        """Perform the events of one step.

        :raises Violation: a check has failed. The step is finished first, so that the message has all failures.
        """

        async def perform_all() -> None:
            began, self._stretches, self._must_alert = time.time(), {}, False
            await asyncio.gather(*map(self._perform_event, step), self._take_receiver_down(step))
            await self.settle()
            if self._stretches:
                self._check_alerts(began)
            await self._check_receiver(step)

        self.counts["events"] += len(step)
        self.journal.write("step", name=f"step {len(self.history.steps) + 1} ({step})")
        self._run(perform_all)

    def finish(self) -> None:
        """Check the alerts over the whole soak in real time, since a condition can last for many steps."""

        async def check_all() -> None:
            self._stretches, self._must_alert = {}, False
            await asyncio.sleep(_SETTLES_WITHIN)
            self._check_alerts(self._began)

        if self.settings.has_controller:
            self._run(check_all)

    def summary(self) -> str:
        return ", ".join(f"{count} {what}" for what, count in sorted(self.counts.items()))

    def start_controller(self) -> None:
        self._controller.start(self.options)

    async def restart_controller(self, seconds: int, kill: int) -> None:
        await self._controller.stop(bool(kill))
        await asyncio.sleep(seconds)
        self.start_controller()

    async def by_hand(self, install: int) -> None:
        """Change the cluster from the checkout. Then update the schedule late, or never and revert the change."""
        listing = self.listing
        assert isinstance(listing, ProjectListing), "by-hand needs the source project"
        if not self.can_resize:
            self.counts["events"] -= 1
            return
        await self.next_round()
        listing.is_installed = self._warned_by_hand = False
        await self._resize_by_hand(listing.checkout)
        if not self._warned_by_hand:
            self.report("no warning", "no run by hand said that the schedule uses another list")
        for _round in range(_ROUNDS_BEHIND):
            await self.next_round()
            result = self.history.rounds[-1]["result"]
            # A mesh has no step to refuse for a listed node that has stopped.
            is_reported = "superseded" in {one["reason"] for one in result["refused"]}
            is_reported |= not result["table"] and bool(result["missing"])
            if result["verdict"] == "whole" or result["pruned"] or not is_reported:
                self.report("old copy", f"the schedule's round is {result['verdict']}, and pruned {result['pruned']}")
        await self.settle()
        if not install:
            await self.stretch(LONG, self.history.rounds[-1]["result"]["desired"], time.time(), must_alert=True)
            await self._resize_by_hand(listing.checkout)
        listing.is_installed = True
        listing.update({})
        await self.next_round()
        await self.require(lambda: self.history.rounds[-1]["result"]["verdict"] == "whole", "the verdict whole")

    async def _resize_by_hand(self, checkout: Path) -> None:
        async def change() -> None:
            await self.resize()
            await self.settle()

        changing, is_over = asyncio.ensure_future(change()), False
        while not is_over:
            await asyncio.wait([changing], timeout=RUN_GAP / 3)
            is_over = changing.done()
            await converge_by_hand(self.options, checkout, self.journal, self.disks / "state")
        changing.result()
        self._read_journal()

    async def set_allow_empty(self, value: bool) -> None:
        """Restart the controller if its policy differs, and let it see the cluster."""
        if self.options["policy"].get("allow_empty", False) != value:
            self.options["policy"]["allow_empty"] = value
            await self.restart_controller(0, 0)
            await self.next_round()

    async def next_round(self) -> None:
        now = time.time()
        if self.settings.has_controller:
            await self.require(lambda: any(one["began"] > now for one in self.history.rounds[-1:]), "a round")

    async def stretch(self, seconds: float, listed: Iterable[str], since: float, must_alert: bool = False) -> None:
        """Let the state that has lasted from ``since`` count for ``seconds`` on the alert clock.

        A round during the change counts only if it has the expected verdict. Any other verdict may be transient, so
        a later round decides.

        :param listed: the nodes that the source lists. If there are none, they run only with ``must_alert``.
        """
        if not self.settings.has_controller:
            return
        names = set(listed)
        # One of two loops may see the other's unfinished work, or wait for its lock.
        settled = since + (_SETTLES_WITHIN if self.settings.loops == 1 or must_alert else DURATION)

        def is_seen() -> bool:
            last = self.history.rounds[-1]
            result = last["result"]
            if names:
                is_current = last["time"] > since and names <= set(result["desired"]) and not must_alert
                is_final = is_current and result["verdict"] in ("whole", "changing")
            else:
                is_final = result["verdict"] == "empty" and (must_alert or not result["members"])
            return (is_final and not last["problem"]) or last["began"] > settled

        await self.require(is_seen, "a round")
        self.log(f"  the verdict {self.history.rounds[-1]['result']['verdict']} counts for {seconds:.0f} s")
        self._stretches[self.history.rounds[-1]["time"]] = seconds
        self._must_alert |= must_alert
        if self.balancer:
            symptoms = partial(find_symptoms, self.disks / "state", seconds)
            if not await self.wait_for(lambda: bool(symptoms()) == must_alert, self.settings.interval + 30):
                self.report("chat", f"after {seconds:g} s, the chat would hear of {symptoms() or 'nothing'}")

    async def wait_for(self, condition: Callable[[], object], timeout: float) -> bool:
        deadline = time.monotonic() + timeout
        self._read_journal()
        while not condition():
            if time.monotonic() > deadline:
                return False
            await asyncio.sleep(_POLL_INTERVAL / 2)
        return True

    async def require(self, condition: Callable[[], object], what: str) -> None:
        if not await self.wait_for(condition, PATIENCE):
            self.fail("no progress", f"waited {PATIENCE:g} s for {what}")

    def fail(self, check: str, text: str) -> NoReturn:
        """Report a problem after which the step cannot go on."""
        self.report(check, text)
        raise Violation(self._describe_problems())

    def report(self, check: str, text: str) -> None:
        if check not in self.problems:
            self.problems[check] = text
            self.log(f"  PROBLEM {check}: {text}")

    def _run(self, work: Callable[[], Any]) -> None:
        async def run_and_watch() -> None:
            task = asyncio.ensure_future(work())
            while not task.done():
                await asyncio.wait([task], timeout=_POLL_INTERVAL)
                self._read_journal()
                if self._controller.has_crashed:
                    self.fail("controller ended", "see its traceback above, or the end of controller.log")
            task.result()

        asyncio.run(run_and_watch())
        if not self.settings.has_controller:  # the pollers are measured, not tested
            self.counts.update(f"steps with the problem '{check}'" for check in self.problems)
            self.problems.clear()
        if text := self._describe_problems():
            self.problems.clear()
            raise FailedStep(text)

    async def _note_first_members(self) -> None:
        if self.balancer:
            await self.next_round()
            await self.require(lambda: not self.history.rounds[-1]["result"]["waiting_events"], "the first events")
            self._first_members = set(self.history.rounds[-1]["result"]["members"])
            self.balancer.posts.clear()

    async def _take_receiver_down(self, step: Overlap) -> None:
        if self.balancer and self.counts["compared lists"] % 5 == 1 and step[0].name not in OUTAGES:
            self.balancer.fault = status(503)
            await asyncio.sleep(_RECEIVER_OUTAGE)
            self.balancer.fault = None

    async def _check_receiver(self, step: Overlap) -> None:
        """Compare the lists. After every seventh step, first kill the controller, which may be delivering events."""
        receiver, chat = self.balancer, self.chat
        if not (receiver and chat):
            return
        if self.counts["compared lists"] % 7 == 3:
            await self.restart_controller(0, 1)
            await self.next_round()

        def addresses() -> set[str]:
            return {name.rpartition("@")[2].partition(":")[0] for name in receiver.running_members(self._first_members)}

        if any(one.name == "restart-all" for one in step):  # the list looks right before the first of its events
            await self.require(lambda: self.history.rounds[-1]["began"] > self.history.running.since, "a round")
        await self.require(lambda: not read_state(self.disks / "state")["backlog"][1], "the delivery of all events")
        if not await self.wait_for(lambda: addresses() == self.member_addresses(), PATIENCE):
            self.fail("webhook", f"its list is {sorted(addresses())}, not {sorted(self.member_addresses())}")
        for problem in check_lists(receiver, self._first_members, self.history, self._checked_lists):
            self.report(*problem)
        self._checked_lists.update(one["id"] for one in receiver.events)

        def standing() -> set[str]:
            return set(read_state(self.disks / "state")["troubles"][2])

        if not await self.wait_for(lambda: find_open_troubles(chat).keys() == standing(), PATIENCE):
            self.report("chat", f"it knows the troubles {list(find_open_troubles(chat))}, not {standing()}")
        new = [one for one in chat.events if one["id"] not in self._checked_events]
        for problem in check_chat(new, step, self.counts):
            self.report(*problem)
        self._checked_events.update(one["id"] for one in new)
        self.counts["compared lists"] += 1
        self.counts["member events"] = len(receiver.named("member_"))
        self.counts["repeated deliveries"] = len(receiver.posts) - len(receiver.events)

    def _describe_problems(self) -> str:
        return "".join(f"\n- {check}: {text}" for check, text in self.problems.items())

    async def _perform_event(self, event: Event) -> None:
        await asyncio.sleep(event.after)
        await getattr(self, event.name.replace("-", "_"))(**event.arguments)

    def _read_journal(self) -> None:
        now = time.time()
        for entry in self.journal.read_new():
            self.history.record(entry)
            self.record(entry)
            if entry["kind"] == "round":
                self._log_round(entry)
            if entry["kind"] == "replica":
                self.counts[entry["what"]] += 1
                self.log(f"  {entry['what']}: {self.counts[entry['what']]}")
            if entry["kind"] == "hand":
                self._warned_by_hand |= any(one["code"] == "schedule_behind" for one in entry["result"]["findings"])
            if entry["kind"] in ("round", "event"):
                for problem in check_report(entry, self.history):
                    self.report(*problem)
        for problem in self.check(now):
            self.report(*problem)

    def _log_round(self, entry: Entry) -> None:
        self.counts["rounds"] += 1
        result = entry["result"]
        steps = [f"{step['operation'] or step['verb']} {step['node']} {step['state']}" for step in result["steps"]]
        refusals = [f"{refusal['node']} refused: {refusal['reason']}" for refusal in result["refused"]]
        parts = [str(result["verdict"]), *steps, *refusals, *(["FAILED"] if entry["problem"] else [])]
        self.log(f"  round of {entry['time'] - entry['began']:.1f} s: {'; '.join(parts)}")

    def _check_alerts(self, since: float) -> None:
        firing = find_firing_alerts(self.history.rounds, since, time.time(), self._stretches, self.logs / "alerts.json")
        self.log(f"  alerts: {', '.join(firing) or 'none'}")
        if firing and not self._must_alert:
            self.report("alert", f"{', '.join(firing)} would fire")
        elif self._must_alert and not firing:
            self.report("no alert", f"the event is not ordinary, and lasted for {LONG:g} s, but no alert would fire")
        elif firing:
            self.counts["expected alerts"] += 1
