#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``event_step``."""

from __future__ import annotations

DOCUMENTATION = r"""
module: event_step
short_description: Internal - get an event for the hook on_event
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the collection's own playbooks only. It may change in any release.
options:
  mailbox:
    description: The directory through which a loop passes its events. Without it, the event is a test event.
    type: path
attributes:
  check_mode:
    description: Can run in check mode and return changed status prediction without modifying target.
    support: full
  diff_mode:
    description: Will return details on what has changed (or possibly needs changing in check mode), when in diff mode.
    support: none
  platform:
    description: Platforms that the module runs on.
    support: full
    platforms: posix
"""

EXAMPLES = r"""
- name: Create a test event
  selfheal.cluster.event_step:
"""

RETURN = r"""
event:
  description: The event, or V(none) if the loop has no more events.
  returned: success
  type: dict
  sample: {id: 3f9c2a7be0d14c55, event: test}
"""
