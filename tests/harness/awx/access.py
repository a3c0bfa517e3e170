# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a user who is not a system administrator may see and do in AWX 24.6.1 (awx/main/access.py)."""

import re
from collections.abc import Mapping
from typing import Any

from tests.harness.awx.rules import Refusal

_RESTRICTED = ("organization", "credential", "execution_environment", "notification_template", "instance_group")
_TO_ATTACH = {"credentials": "use_role", "instance_groups": "use_role", "galaxy_credentials": "read_role"}


class Member:
    """A user with roles, each a name such as ``admin_role`` and the object that it applies to."""

    def __init__(self, *roles: tuple[str, Mapping[str, Any]]) -> None:
        self.roles = {(name, item["id"]) for name, item in roles}

    def has_role(self, role: str, item: Mapping[str, Any]) -> bool:
        """Return True if the user has the role, or one that includes it. Objects of other kinds are not restricted."""
        if item["type"] not in _RESTRICTED:
            return True
        return any(
            (number == item["id"] and role in (name, "read_role"))
            or (name == "admin_role" and number in (item["id"], item.get("organization")))
            for name, number in self.roles
        )

    def check_change(self, method: str, path: str, attached: Mapping[str, Any] | None) -> None:
        """Refuse a request that needs a system administrator, or a role on the object to attach."""
        needs_superuser = re.search(r"v2/(organizations/|credential_types/(\d+/)?)$", path) and method != "GET"
        role = _TO_ATTACH.get(path.split("/")[-2])
        if needs_superuser or (role and attached and not self.has_role(role, attached)):
            raise Refusal(403, {"detail": "You do not have permission to perform this action."})
