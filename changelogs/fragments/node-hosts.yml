---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
minor_changes:
  - >-
    membership, membership_info - each record in ``nodes`` has the node's inventory host in ``host``. If names and
    addresses do not match as they are, the controller looks up at most 100 host names. The new page "Use the diff" has
    plays that act on the records.
breaking_changes:
  - >-
    membership, role converge - ``changed`` is reported by the hosts whose nodes have joined or were pruned, so their
    handlers run, and by the batch's first host only for other changes. If a handler must run once for each change, add
    ``run_once`` to the task that notifies it.
  - >-
    membership, membership_info - a failed task prints its cause instead of its whole result. It returns only ``msg``,
    ``verdict``, ``failed_on`` and its changes, unless its play can read the result, as with ``failed_when``,
    ``until``, ``rescue``, or ``ignore_errors`` and ``register``. If a later play or a callback needs the other keys,
    ``register`` the task in a block that has an ``always`` section.
