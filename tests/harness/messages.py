# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Assertions on the facts in a message, which keep passing when the message is reworded."""


def mentions(message: str, *facts: str) -> bool:
    """Return True if the message contains every fact, such as a node, an option, a number or a few key words."""
    return all(fact in message for fact in facts)
