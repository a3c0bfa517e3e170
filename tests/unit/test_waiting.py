# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The time limits of ``wait_until``."""

import pytest

from tests.harness import waiting


@pytest.mark.parametrize(("exact", "limit"), [(False, 0.3), (True, 0.1)])
def test_limit_is_scaled_unless_it_is_exact(monkeypatch: pytest.MonkeyPatch, exact: bool, limit: float) -> None:
    monkeypatch.setattr(waiting, "BUSY", 3)
    with pytest.raises(AssertionError, match=f"waited {limit} s for nothing"):
        waiting.wait_until(lambda: False, 0.1, "nothing", exact=exact)
