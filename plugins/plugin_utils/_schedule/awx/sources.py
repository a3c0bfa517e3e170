# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the inventory sources in AWX with the listed files, and checks what AWX has imported from them."""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Any

from ..._inventory.source_options import PluginError
from .client import PAGE_SIZE, AwxObject
from .failures import describe_failure
from .session import Result, Session, brief, parse_variables
from .state import check_imported_topologies

_ENVIRONMENT = {
    # AWX sets the collections path in a way that ansible-core ignores.
    "ANSIBLE_COLLECTIONS_PATH": "/runner/requirements_collections:/usr/share/ansible/collections",
    "SELFHEAL_CLUSTER_DISCOVER": "false",
}
_STRICT = {"ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true"}
"""AWX would otherwise skip an unreadable file in a directory, and remove its hosts."""
_NO_VAULT_PASSWORD = dict.fromkeys(("ANSIBLE_VAULT_PASSWORD_FILE", "ANSIBLE_VAULT_IDENTITY_LIST"), "/etc/os-release")
"""These replace password files that the project's ``ansible.cfg`` names and the image lacks.

An update decrypts nothing, so any file will do. Empty values would not turn the settings off. The sources get these
variables only after a source has failed without them, because the project's own setting may work.
"""
_UNUSABLE_VAULT_PASSWORD = re.compile(r"\[ERROR\]: [^[]*[Vv]ault password (file|script|client script)")
_NOT_IMPORTED = ("never updated", "failed", "error", "canceled")


def plan_sources(session: Session, cache: int) -> Result:
    """Return the path and the environment variables of each source that is missing or differs from the options."""
    options, earlier = session.options, _read_sources(session)
    settings = {
        "description": options.mark,
        "source": "scm",
        "source_project": session.ids["project"],
        "execution_environment": session.ids["execution_environment"],
        **dict.fromkeys(("overwrite", "overwrite_vars", "update_on_launch"), True),
        "update_cache_timeout": cache,
        "timeout": options.update_timeout,
    }
    known = {path: parse_variables(source, "source_vars") for path, source in earlier.items()}
    is_repaired = any(_NO_VAULT_PASSWORD.items() <= one.items() for one in known.values())
    differing = []
    for path in options.inventories:
        source, variables = earlier.get(path, {}), known.get(path)
        environment = _ENVIRONMENT | ({} if path in options.cluster_files else _STRICT)
        environment |= _NO_VAULT_PASSWORD if is_repaired else {}
        if variables != environment or not {**settings, "source_path": path}.items() <= source.items():
            differing.append({"path": path, "environment": environment})
    return {"sources": differing}


def plan_updates(session: Session, changed_paths: Sequence[str], is_outdated: bool) -> Result:
    """Return the sources of the cluster files, the sources to remove, and the updates to run, in order.

    :param changed_paths: the sources that the role has just created or changed.
    :param is_outdated: whether the project or the image has just changed.
    """
    options, known = session.options, _read_sources(session)
    listed = [known[path] for path in options.inventories if path in known]
    # A renamed source is obsolete too. Beside its successor, it would keep deleted topologies in the inventory.
    obsolete = [one for one in known.values() if options.owns(one) and one not in listed]
    # If a topology moves to another file, updating its old source deletes it. All sources but the last are therefore
    # updated twice.
    again = listed[:-1] if any(one["status"] == "successful" for one in known.values()) else []
    due = [
        one
        for one in ([] if session.check_mode else listed)
        if obsolete or is_outdated or one["name"] in changed_paths or _is_behind(session, one)
    ]
    return {
        "cluster_files": [brief(one) for one in listed if one["source_path"] in options.cluster_files],
        "obsolete": [brief(one) for one in obsolete],
        "updates": [brief(one) for one in listed + again if one in due],
    }


def check_topologies(session: Session, sources: Sequence[Mapping[str, str]]) -> Result:
    """Fail if two files define one topology, which AWX would assign to the last file, or if one lacks its state."""
    files, topologies = defaultdict(list), {}
    for source in sources:
        for host in session.client.all(f"inventory_sources/{source['id']}/hosts", page_size=PAGE_SIZE):
            files[host["name"]].append(source["name"])
            topologies[host["name"]] = parse_variables(host, "variables")
    if duplicates := [
        f"topology {name!r} is defined in two files, {' and '.join(paths)}. Rename or remove one definition"
        for name, paths in sorted(files.items())
        if len(paths) > 1
    ]:
        raise PluginError(f"schedule_awx_inventories: {'; '.join(duplicates)}. Then run the role again.")
    check_imported_topologies(session.options, topologies)
    return {}


def explain_project_update(session: Session, update: Mapping[str, Any]) -> Result:
    """Fail with the cause of a failed update. ``update`` is the module's result."""
    problem = f"schedule_awx_project_url: {session.options.project_url}: AWX could not update the project"
    raise _update_error(session, problem, _find_cause(session, "project_updates", update))


def explain_source_update(session: Session, update: Mapping[str, Any], source: Mapping[str, str]) -> Result:
    """Return the environment variables that repair a failed update, or else fail with its cause.

    :param update: the module's result.
    """
    cause = _find_cause(session, "inventory_updates", update)
    if _UNUSABLE_VAULT_PASSWORD.search(cause):
        variables = parse_variables(session.client.get(f"inventory_sources/{source['id']}"), "source_vars")
        if not _NO_VAULT_PASSWORD.items() <= variables.items():
            return {"environment": variables | _NO_VAULT_PASSWORD}
    content = (
        "the topologies"
        if source["name"] in session.options.cluster_files
        else "this inventory. If it has files that are encrypted as a whole, encrypt their values instead, with "
        "ansible-vault encrypt_string. With strategy: inventory, only tasks that use SSH need this import"
    )
    raise _update_error(session, f"schedule_awx_inventories: {source['name']}: AWX could not read {content}", cause)


def _is_behind(session: Session, source: AwxObject) -> bool:
    """Return True if the source has not imported the project's revision. Someone else may have updated the project."""
    if source["status"] in _NOT_IMPORTED:
        return True
    last = session.client.first(f"inventory_sources/{source['id']}/inventory_updates", order_by="-id", page_size=1)
    revision = session.client.get(f"projects/{session.ids['project']}")["scm_revision"]
    return last.get("scm_revision") not in (None, "", revision)


def _find_cause(session: Session, kind: str, update: Mapping[str, Any]) -> str:
    cause = describe_failure(session.client, f"{kind}/{update['id']}") if "id" in update else ""
    return cause or str(update.get("msg", ""))


def _update_error(session: Session, problem: str, cause: str) -> PluginError:
    # AWX deletes the log of an update with the trial's objects.
    more = "No schedule was changed" if session.is_trial else f"The full log is at {session.link('jobs')}"
    return PluginError(f"{problem}: {cause.rstrip('.')}. {more}. Fix the cause and run the role again to retry.")


def _read_sources(session: Session) -> dict[str, AwxObject]:
    sources = session.client.all(f"inventories/{session.ids['inventory']}/inventory_sources", page_size=PAGE_SIZE)
    return {source["name"]: source for source in sources}
