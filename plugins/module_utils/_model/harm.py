# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Data types for the harm that a step did."""

from __future__ import annotations

from typing import NamedTuple

from .plan import Action


class DataLoss(NamedTuple):
    """Data that a driver found missing after one of its steps, unless an option such as ``accept_loss`` allows that.

    ``description``: what was lost, with counts, such as ``10.0.0.2:6379 evicted 2,999 keys``.
    ``is_certain``: whether only the step can have caused the loss. If clients or expiry can have, the run only warns.
    """

    action: Action
    description: str
    is_certain: bool = True
