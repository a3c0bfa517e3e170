---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
release_summary: >-
  The first release. It discovers which nodes should be in a cluster, adds the missing ones, and removes members that
  the source does not list. A failed or doubtful discovery never removes a member.
