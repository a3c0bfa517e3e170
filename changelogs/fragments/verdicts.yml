---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Modules ``membership`` and ``membership_info`` - ``verdict`` describes a topology in one word, such as ``whole``,
    ``split`` or ``discovery_failed``. ``fail_on`` lists the verdicts that fail a run, and the hook ``on_verdict`` runs
    when the verdict changes.
  - Playbooks ``converge`` and ``status`` - end with a table of all topologies. ``-v`` adds a diagram of each cluster.
  - >-
    Playbook ``check`` - prints one line for each topology. It exits with 0 if all are whole, 2 if one is not, and 4 if
    one could not be read.
