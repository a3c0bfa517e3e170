# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the drivers from testing the peer ports of made-up members."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables import peer_links
from ansible_collections.selfheal.cluster.plugins.module_utils._io.port_probe import PortProbe


@pytest.fixture(autouse=True)
def _open_peer_ports(monkeypatch: pytest.MonkeyPatch) -> None:
    async def probe_port(*_arguments: object) -> PortProbe:
        return PortProbe()

    monkeypatch.setattr(peer_links, "probe_port", probe_port)
