# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locates the third-party collections that ``make setup`` downloads."""

from tests.harness.paths import ROOT

PARTS = ROOT / ".venv" / "bundle"


def with_bundle() -> dict[str, str]:
    """Return the environment variables with which Ansible also finds the third-party collections."""
    assert PARTS.exists(), f"{PARTS} is missing"
    return {
        "ANSIBLE_COLLECTIONS_PATH": f"{ROOT / '.build' / 'collections'}:{PARTS / 'collections'}",
        # Their newest releases import names that ansible-core 2.24 removes.
        "ANSIBLE_DEPRECATION_WARNINGS": "false",
    }
