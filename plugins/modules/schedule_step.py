# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``schedule_step``."""

DOCUMENTATION = r"""
module: schedule_step
short_description: Internal - a step of the role schedule on the controller
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For P(selfheal.cluster.schedule#role) and the playbook C(selfheal.cluster.alert) only. It may change in any release.
options:
  step:
    description:
      - V(check) fails if a condition in the task's variable C(__schedule_checks) is true.
      - V(prepare) does the same, warns about settings that have no effect, and finds the project's files.
      - V(show_trial) shows the table of a trial run, and fails if the run found a mistake in the project.
      - V(finish) records the schedule on the controller, so that a pause which misses it can fail, and prints a text.
      - The other steps compare the role's variables with the objects in AWX, and return what has to change.
    type: str
    required: true
  data:
    description: The results of earlier tasks that the step needs.
    type: dict
    default: {}
extends_documentation_fragment:
  - selfheal.cluster.attributes.internal
"""

EXAMPLES = r"""
- name: Find the files that a schedule would install
  selfheal.cluster.schedule_step:
    step: prepare
"""

RETURN = r"""
project:
  description: The files to install, and their places in the copy.
  returned: for V(prepare)
  type: dict
  sample: {files: {prod.cluster.yml: /srv/site/prod.cluster.yml}, inventories: [prod.cluster.yml]}
"""
