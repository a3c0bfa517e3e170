# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests how the action ``playbook_step`` reports a bug in the shared process."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible.utils.display import Display
from ansible_collections.selfheal.cluster.plugins.action import playbook_step

SECRET = "the-cookie"


def test_unexpected_exception_is_reported_with_its_frames_and_without_its_text(monkeypatch: pytest.MonkeyPatch) -> None:
    def broken_run(*_arguments: object) -> None:
        raise KeyError(SECRET)

    warnings: list[str] = []
    monkeypatch.setattr(playbook_step.PlayRunner, "run", broken_run)
    monkeypatch.setattr(Display(), "warning", warnings.append)
    task = Mock(args={"step": "converge"}, async_val=0, check_mode=False)

    result = playbook_step.ActionModule(task, Mock(), Mock(), Mock(), Mock()).run(task_vars={})

    assert result == {"changed": False}, "without the key pending, each topology runs as its own task"
    (warning,) = warnings
    assert "Unexpected KeyError" in warning
    assert f'test_playbook_step.py", line {broken_run.__code__.co_firstlineno + 1}, in broken_run' in warning
    assert SECRET not in warning
