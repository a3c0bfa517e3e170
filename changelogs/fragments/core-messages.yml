---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Refusal messages state the cause, and either when the refusal clears by itself or which option or command clears it.
  - The ``see`` line of a node explanation names the guide file that ships with the collection instead of a web address.
