---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
release_summary: The first part of release 3.0. It needs Python 3.15 and ansible-core 2.22.
breaking_changes:
  - >-
    The collection needs Python 3.15 and ansible-core 2.22, and refuses to run with older versions. Upgrade Python first,
    because the new collection alone would stop an installed schedule. On each controller and on the schedule's host,
    move the virtual environment aside, make it again at the same path with ``python3.15 -m venv``, and install the latest
    ansible-core and libraries. Run the role ``schedule`` again with 2.0, and only then install this release. Upgrade
    an image of your own, and the environment of ansible-rulebook, together with the collection.
  - >-
    Every other host that runs the modules needs Python 3.15 too, such as a bastion or the host of a task with its own
    ``strategy``. Install it there, and set ``ansible_python_interpreter``. The cluster's members still need no Python.
