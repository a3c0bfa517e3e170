# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The changes to the cluster that every place must handle in the same way."""

import re
import time
from collections.abc import Callable, Sequence

from tests.harness.report.output import read_report
from tests.harness.ssh_machines import SshMachine
from tests.harness.story.places import Place
from tests.harness.story.site import DELEGATED, SECRETS, TIMEOUT, Site, members_on, node_of, restart, running_site
from tests.harness.waiting import wait_until

JOINED, LEFT = "member_joined", "member_left"
_LONGER_THAN_INTERVAL = 80
_MAX_RUNS = 5
"""On a busy machine, a scheduled run leaves some events to the next run."""


def run_story(kind: Callable[[Site], Place]) -> None:
    _run_in(kind, lambda place: _Story(place).run())


def run_brief_story(kind: Callable[[Site], Place]) -> None:
    """Join all hosts at once and restart only one, before the same crash and retirement."""
    _run_in(kind, lambda place: _Story(place).run_briefly())


def run_operations(kind: Callable[[Site], Place]) -> None:
    """Stop a node, retire nodes, rotate the cookie and pause, under a schedule that starts its own runs."""
    _run_in(kind, _operate)


def _run_in(kind: Callable[[Site], Place], steps: Callable[[Place], None]) -> None:
    with running_site() as site:
        place = kind(site)
        try:
            with place:
                place.set_up()
                steps(place)
        finally:
            print(*place.output, *site.receiver.events, sep="\n")
    assert not [secret for secret in SECRETS if secret in "".join(place.output)]
    assert not re.findall("hook_failed.*|Traceback|DEPRECATION.*|WARNING.*refresh_inventory", "".join(place.output))


def _operate(place: Place) -> None:
    site = place.site
    web1, web2, web3, *_others = site.machines
    kept = [one for one in site.machines if one not in (web2, web3)]

    def wait_for_cluster(hosts: Sequence[SshMachine], step: str) -> None:
        names = [node_of(one) for one in hosts]
        wait_until(lambda: all(members_on(one) == names for one in hosts), TIMEOUT, f"the cluster after {step}")

    place.list_hosts(site.machines)
    wait_for_cluster(site.machines, "the installation")

    web2.systemctl("stop")
    wait_until(lambda: any(node_of(web2) in one["text"] for one in site.chat.posts), 2 * TIMEOUT, "the alarm")
    assert site.receiver.wait_for("trouble_began")

    place.list_hosts(kept)
    site.receiver.wait_for("prune_refused", node_of(web3))
    assert members_on(web3) == [node_of(one) for one in site.machines if one is not web2]
    place.remove(web3)
    wait_for_cluster(kept, "the retirement")

    site.rotate_cookie(kept)
    place.publish()
    wait_for_cluster(kept, "the rotation")

    place.pause("1h")
    restart(web1)
    time.sleep(_LONGER_THAN_INTERVAL)
    assert members_on(web1) == [node_of(web1)], "the schedule has ignored the pause"
    place.pause("0")
    wait_for_cluster(kept, "the pause")


class _Story:
    def __init__(self, place: Place) -> None:
        self._place, self._receiver = place, place.site.receiver
        self._expected: list[tuple[str, str | None]] = []

    def run(self) -> None:
        place, hosts = self._place, self._place.site.machines
        self._form_cluster(hosts[:3])

        # In a loop, the hook's process for web4 still runs when web5 appears.
        for count in (4, 5):
            place.list_hosts(hosts[:count])
            self._settle(hosts[:count], (JOINED, hosts[count - 1]))
        self._check_verdict("whole 5/5")

        # A loop sees each restart. Elsewhere, all restarts fall between two runs.
        for group in [[one] for one in hosts] if place.is_loop else [hosts]:
            self._restart(group)
        self._check_verdict("whole 5/5")
        self._crash_and_retire()

    def run_briefly(self) -> None:
        hosts = self._place.site.machines
        self._form_cluster(hosts)
        self._restart(hosts[2:3])
        self._crash_and_retire()

    def _form_cluster(self, hosts: Sequence[SshMachine]) -> None:
        self._place.list_hosts(hosts)
        self._settle(hosts, *((JOINED, host) for host in hosts[1:]))
        self._check_verdict(f"whole {len(hosts)}/{len(hosts)}")

    def _restart(self, group: Sequence[SshMachine]) -> None:
        for host in group:
            restart(host)
        self._settle(self._place.site.machines, *((event, host) for host in group for event in (LEFT, JOINED)))

    def _crash_and_retire(self) -> None:
        place = self._place
        web1, web2, web3, web4, web5 = place.site.machines
        web2.run("sh", "-c", "kill -KILL $(cat /run/service.pid)")
        self._settle([web1, web3, web4, web5], (LEFT, web2))
        self._check_verdict("not whole 4/5")

        # The crashed host and a running one are retired.
        place.list_hosts([web1, web4, web5])
        if place.has_hosts_file:
            self._settle([web1, web3, web4, web5])
            self._receiver.wait_for("prune_refused", node_of(web3))
            assert node_of(web3) in members_on(web1)
            place.remove(web3)
        self._settle([web1, web4, web5], (LEFT, web3), ("left", web3))
        self._check_verdict("whole 3/3")
        assert members_on(web3) == [node_of(web3)]
        self._check_events([web1, web4, web5], web3)

    def _settle(self, hosts: Sequence[SshMachine], *events: tuple[str, SshMachine]) -> None:
        """Wait until these hosts form the cluster, and assert that these are the only new changes of members."""
        self._expected += [(event, node_of(host)) for event, host in events]
        names = [node_of(one) for one in hosts]

        def is_settled() -> bool:
            has_events = len(self._receiver.named("member_", "left")) >= len(self._expected)
            return has_events and all(members_on(one) == names for one in hosts)

        if self._place.is_loop:
            wait_until(is_settled, TIMEOUT, f"the members {names} and their events")
        else:
            for _run in range(_MAX_RUNS):
                self._place.output.append(self._place.run())
                if is_settled():
                    break
            assert [members_on(one) for one in hosts] == [names] * len(hosts)
        assert sorted(self._receiver.named("member_", "left")) == sorted(self._expected)
        self._check_machines()

    def _check_verdict(self, verdict: str) -> None:
        if self._place.is_loop:
            code = "_".join(verdict.split()[:-1])
            wait_until(lambda: self._verdicts()[-1:] == [code], TIMEOUT, f"the loop's verdict {code}")
            self._place.output.append(self._place.run())
        report = read_report(self._place.output[-1], "chatroom")
        assert f"{report.verdict} {report.nodes}" == verdict, self._place.output[-1]

    def _verdicts(self) -> list[str]:
        return [one["after"] for one in self._receiver.events if one["event"] == "verdict_changed"]

    def _check_machines(self) -> None:
        for event in self._receiver.events:
            hosts = [event["node"].partition("@")[2]] if event["node"] and event["event"] in DELEGATED else []
            assert [one.get("stdout") for one in event["results"]] == hosts, f"the task ran elsewhere: {event}"
            assert event["event"] != JOINED or [event["host"]] == hosts, f"not the inventory's host: {event}"

    def _check_events(self, hosts: Sequence[SshMachine], retired: SshMachine) -> None:
        receiver, names = self._receiver, [node_of(one) for one in hosts]
        assert sorted(receiver.running_members(names[:1])) == names
        removal = receiver.wait_for("left", node_of(retired))
        assert (removal["by"], removal["members"]) == ("person" if self._place.has_hosts_file else "schedule", names)
        assert "not_whole" in self._verdicts()
        assert not receiver.named("run_failed", "held", "came_back", "events_dropped")
        assert any(f"left {node_of(retired)}" in one["text"] for one in self._place.site.chat.posts)
