---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - membership - a run on a healthy cluster loads less code, and so takes less CPU time.
bugfixes:
  - membership, maintenance - a loop loads all its code when it starts, and a single run before it takes the lock, so that
    an upgrade of the collection in place does not mix two releases in a change.
