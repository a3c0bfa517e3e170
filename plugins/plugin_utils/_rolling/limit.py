# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the playbook ``rolling`` from running one task file on several topologies by mistake."""

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleActionFail

from ...module_utils._io.run_context import read_run_context
from ...module_utils._model.names import abbreviate_names


def check_limit(variables: Mapping[str, Any]) -> None:
    """Raise AnsibleActionFail if a run without a limit has several topologies."""
    topologies, own = variables["ansible_play_hosts_all"], variables["inventory_hostname"]
    if len(topologies) > 1 and not variables.get("ansible_limit"):
        limit = "the limit" if read_run_context(variables).awx else "--limit"
        raise AnsibleActionFail(
            f"There are {len(topologies)} topologies ({abbreviate_names(topologies)}), and the run has no limit, so "
            f"nothing was changed. Run it again with {limit} {own}, or with {limit} all to use these tasks for each."
        )
