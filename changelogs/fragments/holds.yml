---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
major_changes:
  - >-
    A run whose step cost links, data, voters or the quorum now fails, and later runs refuse that step with the reason
    ``held``. The variable ``converge_clear_holds`` ends the holds. They appear in ``memory.holds``, in the event
    ``held`` and in the metric ``holds``.
bugfixes:
  - >-
    The drivers ``erlang``, ``rabbitmq`` and ``ejabberd`` no longer bring in a node that a member cannot reach, which
    could split a healthy cluster. They refuse it with the reason ``no_path``.
