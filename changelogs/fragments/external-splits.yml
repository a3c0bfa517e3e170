---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - external driver - a cluster with two primaries or primary components has the verdict ``partitioned``. ``status`` shows
    the larger part, and both ``status`` and ``rolling`` name the members of each part and a repair that keeps their data.
  - external driver - the program's ``problems`` are also shown for a node outside the member list, and when no node has
    a member list. Those messages no longer speak of a quorum or a leader that the system does not have.
