# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notes in a loop's log that a DNS cache hides new nodes from the loop."""

from collections.abc import Callable

from .._model.nodes import Discovery, DnsAnswerMetadata

_HARMLESS_TTL = 5.0
"""The TTL of Kubernetes records in CoreDNS, in seconds."""
_TTL_PRECISION = 1.5


class CacheNote:
    """Calls ``emit`` once, when a TTL counts down from one answer to the next. Only a cache does that."""

    def __init__(self, emit: Callable[[str], None]) -> None:
        self._emit = emit
        self._last: dict[tuple[str, str], DnsAnswerMetadata] = {}
        self._has_emitted = False

    def record(self, discovery: Discovery) -> None:
        for answer in discovery.answers:
            last = self._last.get((answer.question, answer.server), answer)
            self._last[answer.question, answer.server] = answer
            expires_together = abs(answer.asked + answer.ttl - last.asked - last.ttl) <= _TTL_PRECISION
            if expires_together and last.ttl > max(answer.ttl, _HARMLESS_TTL) and not self._has_emitted:
                self._has_emitted = True
                self._emit(
                    f"{answer.server} caches {answer.question} for {last.ttl:.0f} s or more, and hides new nodes for "
                    "that long. In a faster deploy, old nodes stop before they can hand over their state. Any one of "
                    "these prevents that: the Kubernetes API as the source, the zone's own servers in "
                    "config.nameservers, a slower deploy, or dns_cluster in the application"
                )
