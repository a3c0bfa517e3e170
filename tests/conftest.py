# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings for all test processes."""

from __future__ import annotations

import gc

# With the default threshold, searching the many long-lived objects for cycles takes a tenth of the time.
gc.set_threshold(100_000)
