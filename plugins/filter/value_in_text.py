# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that reads a secret from an inventory file on demand, so that host variables need not hold it."""

from ..plugin_utils._inventory.raw_text import value_in_text


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"value_in_text": value_in_text}
