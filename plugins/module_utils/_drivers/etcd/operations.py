# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The membership operations that only etcd has."""

from ..._model.reasons import BaseOperation


class EtcdOperation(BaseOperation):
    UPDATE_PEER_URL = "update_peer_url", "update the peer URL of", "updated the peer URL of"
