# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Leaves out the keys of ``policy`` and ``driver_config`` that are set for many topologies, and that one cannot use.

The module refuses an option without an effect. A group's ``drain: true`` is meant for the topologies that can drain.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from ...module_utils._config.unused_options import Unused, find_unused_for_driver, find_unused_in_policy
from ...module_utils._model.options import DriverOptions


def without_unused_shared_keys(
    arguments: Mapping[str, Any], options: Mapping[str, Any], own: Iterable[Mapping[str, Any]]
) -> dict[str, Any]:
    """Return the arguments without the unused keys that only a shared layer sets.

    :param options: the topology's options that ``arguments`` may lack, such as ``driver``.
    :param own: the layers of variables that were written for this topology alone.
    """
    kept, own = dict(arguments), list(own)
    for section, key, _why in _find_unused({**options, **arguments}):
        written = [layer[name] for layer in own if (name := f"topology_{section}") in layer]
        if key in (kept.get(section) or ()) and all(isinstance(one, Mapping) and key not in one for one in written):
            kept[section] = {name: value for name, value in kept[section].items() if name != key}
    return kept


def _find_unused(options: Mapping[str, Any]) -> list[Unused]:
    try:
        if options.get("list_nodes_tasks"):
            return list(find_unused_in_policy(options.get("policy") or {}, "task files", DriverOptions()))
        return list(find_unused_for_driver(options))
    except AttributeError, TypeError:  # an option has the wrong type, which validation reports
        return []
