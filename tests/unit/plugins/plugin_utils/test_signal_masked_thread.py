# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A test for the thread class that leaves all signals to the main thread."""

import signal

from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.interruption import SignalMaskedThread


def blocked() -> set[int]:
    return set(signal.pthread_sigmask(signal.SIG_BLOCK, []))


def test_thread_blocks_signals_and_restores_the_mask_of_its_creator() -> None:
    before = blocked()
    inside: list[set[int]] = []
    thread = SignalMaskedThread(target=lambda: inside.append(blocked()))
    thread.start()
    thread.join()
    assert {signal.SIGINT, signal.SIGTERM, signal.SIGHUP} <= inside[0]
    assert blocked() == before
    assert signal.SIGINT not in before
    assert thread.daemon
