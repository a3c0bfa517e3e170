# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Warns before the playbook ``rolling`` runs one task file on several topologies."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleActionFail, AnsiblePromptInterrupt, AnsiblePromptNoninteractive
from ansible.utils.display import Display

from ...module_utils._io.awx_job import current_awx_job
from ...module_utils._io.text import make_printable
from ...module_utils._model.names import abbreviate_names
from .._report.terminal import print_warning

_WAIT_SECONDS = 10


def check_limit(variables: Mapping[str, Any], check_mode: bool) -> None:
    """Warn once if a run without a limit has several topologies. On a terminal, also wait for Ctrl-C.

    :raises AnsibleActionFail: the user pressed Ctrl-C, or the job template requires a limit.
    """
    topologies, own = variables["ansible_play_hosts_all"], variables["inventory_hostname"]
    if len(topologies) < 2 or variables.get("ansible_limit"):
        return
    # The role schedule sets this variable in AWX, where an empty field would otherwise restart every cluster.
    if variables.get("__rolling_requires_limit"):
        raise AnsibleActionFail(
            f"There are {len(topologies)} topologies, and the job has no limit, so nothing was changed. Launch it "
            f"again with a topology as its limit, such as {own}, or with the limit all."
        )
    if own != topologies[0]:
        return
    print_warning(
        make_printable(
            f"There is no --limit, so the tasks run for the members of all {len(topologies)} topologies: "
            f"{abbreviate_names(topologies)}. To select one, add --limit, as in --limit {own}. To run on all without "
            "this warning, add --limit all"
        )
    )
    if check_mode or current_awx_job():  # AWX gives each job a terminal, at which no one can type
        return
    try:
        with suppress(AnsiblePromptNoninteractive):
            prompt = f"Starting in {_WAIT_SECONDS} seconds. Press Ctrl-C to stop."
            Display().prompt_until(prompt, private=True, seconds=_WAIT_SECONDS, complete_input=())
    except AnsiblePromptInterrupt:
        raise AnsibleActionFail("The run was interrupted. Nothing was changed") from None
