# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A webhook's receiver, and the hook ``on_event`` that calls it."""

import json
from collections.abc import Iterable
from typing import Any

from tests.harness.http_service import Handler, HttpService
from tests.harness.waiting import wait_until

POST = {
    "ansible.builtin.uri": {
        "url": "{{ webhook_url }}",
        "method": "POST",
        "body_format": "json",
        "body": "{{ converge_event }}",
    }
}


class Receiver(HttpService):
    """``posts`` has each event that was accepted, including repeats."""

    def __init__(self, address: str = "127.0.0.1") -> None:
        super().__init__(address)
        self.posts: list[dict[str, Any]] = []

    def respond(self, handler: Handler) -> None:
        self.posts.append(json.loads(handler.rfile.read(int(handler.headers["Content-Length"]))))
        handler.answer(200, b"ok")

    @property
    def events(self) -> list[dict[str, Any]]:
        return list({one["id"]: one for one in list(self.posts)}.values())

    def named(self, *prefixes: str) -> list[tuple[str, str | None]]:
        return [(one["event"], one["node"]) for one in self.events if one["event"].startswith(prefixes)]

    def wait_for(self, event: str, node: str | None = None) -> dict[str, Any]:
        wait_until(lambda: (event, node) in self.named(event), 120, f"the event {event} {node}")
        return next(one for one in self.events if (one["event"], one["node"]) == (event, node))

    def running_members(self, first: Iterable[str], after_each=lambda _event, _members: None) -> set[str]:
        """Apply the events to the first members, and check that each event fits the list so far."""
        members, failed = set(first), set()
        for one in (one for one in self.events if one["event"].startswith("member_")):
            event, node = one["event"], one["node"]
            assert (node in members) == (event != "member_joined"), f"{event} {node}, with the members {members}"
            members = members - {node} if event == "member_left" else members | {node}
            failed = failed | {node} if event == "member_failed" else failed - {node}
            after_each(one, members - failed)
        return members - failed
