# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``tls`` of all drivers that speak TLS."""

from __future__ import annotations

from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Option, Spec

TLS_SPEC: Spec = {
    "ca_cert": {"type": "path"},
    "check_hostname": {"type": "bool", "default": True},
    "client_cert": {"type": "path"},
    "client_key": {"type": "path"},
    "validate_certs": {"type": "bool", "default": True},
}
TLS = Option("dict", options=TLS_SPEC)
