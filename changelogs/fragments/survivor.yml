---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - etcd driver - a listed node that serves no clients, and whose peer port shows that it is a member of another cluster,
    is refused with ``other_cluster``. It was added as a learner, with the advice to start it with an empty data
    directory, although it may have the only copy of the data.
