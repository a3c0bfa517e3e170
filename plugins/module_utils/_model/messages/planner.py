# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages of the planner: why a step is refused, and why a node is kept."""

from ..reasons import Reason
from .template import Playbook, Template

_REMOVE = Playbook("To remove {nodes:it|them} now", "converge", {"converge_remove": "{nodes}"})

PLANNER = {
    "prune_off": Template(Reason.PRUNE_OFF, "{nodes} {nodes:stays|stay}, because pruning is turned off", step=_REMOVE),
}
