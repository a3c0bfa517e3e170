# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter that merges the user's fields into a schedule's pod spec."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

from ..plugin_utils._inventory.source_options import PluginError
from ..plugin_utils._schedule.pod_spec import merge_pod_spec, sidecar_warnings


def schedule_pod_spec(own: dict[str, Any], name: str, fields: Any, is_trial: bool = False) -> dict[str, Any]:
    """Return the role's pod spec with the user's fields. See schedule_pod_spec.yml."""
    try:
        pod = merge_pod_spec(own, fields, is_trial)
        # The role deletes the trial's Job as soon as the schedule's own container has ended.
        for warning in () if is_trial else sidecar_warnings(pod):
            Display().warning(f"schedule {str(name)!r}: {warning}")
        return pod
    except PluginError as error:
        problem = str(error)
    raise AnsibleFilterError(f"schedule {str(name)!r}: {problem}")


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"schedule_pod_spec": schedule_pod_spec}
