# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixtures of the maintenance tests."""

import pytest

from .scenes import TimedScene
from .test_maintenance import resolved

__all__ = ["resolved", "scene"]


@pytest.fixture
def scene(tmp_path):
    return TimedScene(tmp_path)
