# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the playbooks that the user's checkout of the project lacks. AWX runs only playbooks that are in a project."""

import os
from pathlib import Path

from ..._inventory.source_options import PluginError
from .options import CONVERGING, AwxOptions
from .session import Result


def find_missing_playbooks(options: AwxOptions) -> Result:
    """Return the ``checkout``, and the playbooks to write there. An existing file belongs to the user.

    :raises PluginError: the directory is not the project, or an unrelated file has the name of a playbook.
    """
    checkout = Path(os.path.realpath(os.path.expanduser(options.project_dir)))
    if lacking := [str(checkout / path) for path in options.cluster_files if not (checkout / path).exists()]:
        raise PluginError(
            f"schedule_awx_project_dir: {', '.join(lacking)} does not exist. Set schedule_awx_project_dir to the top "
            f"of your checkout of {options.project_url}."
        )
    needed = ["converge", *(one for one in options.templates if one not in CONVERGING)]
    files = {options.playbook_of(one): one for one in needed + (["status"] if options.has_trial else [])}
    missing = {path: name for path, name in files.items() if not os.path.lexists(checkout / path)}
    # AWX would run an unrelated status.yml with the schedule's credentials.
    if unrelated := [
        f"{path} exists, but does not import selfheal.cluster.{name}."
        for path, name in files.items()
        if path not in missing and not _uses_collection(checkout / path, name)
    ]:
        raise PluginError(
            f"schedule_awx_project_dir: {' '.join(unrelated)} Nothing was changed. Rename your file, or give the role "
            "a directory of its own, as in schedule_awx_playbook: selfheal/converge.yml."
        )
    return {"checkout": str(checkout), "missing": [{"path": path, "playbook": name} for path, name in missing.items()]}


def _uses_collection(file: Path, playbook: str) -> bool:
    """Return True if the file names the playbook. The user's own way to converge may use a role or a module."""
    try:
        return f"selfheal.cluster.{'' if playbook == 'converge' else playbook}" in file.read_text(errors="replace")
    except OSError:
        return False
