# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates AWX's project and inventory updates, which run one at a time."""

import hashlib
import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml

if TYPE_CHECKING:
    from tests.harness.awx.api import Awx

REQUIREMENTS = Path("collections/requirements.yml")
COLLECTIONS = "/runner/requirements_collections"
_PLUGIN_WARNING = "[WARNING]: Failed to parse inventory with 'auto' plugin: {}\n"
_UNPARSED = (
    "[WARNING]: Unable to parse {} as an inventory source\n"
    "[ERROR]: No inventory was parsed, please check your configuration and options.\n"
)
"""What ansible-inventory 2.21 prints in AWX's environment for a file that it cannot parse."""
_NEXT = {"pending": "running", "running": "over"}
# AWX looks for plays in every file of a project
_PLAYBOOK = re.compile(r"^\s*-?\s*(hosts|(ansible\.builtin\.)?import_playbook):", re.MULTILINE)


def start_update(awx: Awx, kind: str, item: dict[str, Any]) -> dict[str, Any]:
    """Queue an update and return it.

    :param kind: ``projects`` or ``inventory_sources``.
    """
    which = "project_updates" if kind == "projects" else "inventory_updates"
    update = awx.add(which, {"name": item["name"], "of": (kind, item["id"]), "status": "pending", "failed": False})
    update |= {"event_processing_finished": False, "finished": None, "scm_revision": "", "stdout": ""}
    update |= {"job_explanation": "", "result_traceback": "", item["type"]: item["id"]}
    item["status"] = "pending"
    return update


def advance(awx: Awx) -> None:
    """Advance the oldest unfinished update by one step. It is called for each API request."""
    waiting = [
        update
        for which in ("project_updates", "inventory_updates")
        for update in awx.all(which)
        if update["status"] in _NEXT
    ]
    if not waiting:
        return
    update = waiting[0]
    kind, number = update["of"]
    item = awx.get(kind, number)
    update["status"] = _NEXT[update["status"]]
    if update["status"] == "over":
        if awx.no_container:
            update |= {"status": "error", "result_traceback": f"Traceback:\nRuntimeError: {awx.no_container}\n"}
        else:
            (_update_project if kind == "projects" else _update_source)(awx, item, update)
        update["failed"] = update["status"] in ("failed", "error")
        update["event_processing_finished"] = True
        update["finished"] = "2026-01-01T00:00:00Z"
    item["status"] = update["status"]


def _update_project(awx: Awx, project: dict[str, Any], update: dict[str, Any]) -> None:
    directory = awx.repositories.get(project["scm_url"])
    if directory is None:
        reason = f"fatal: repository '{project['scm_url']}/' not found"
        update["stdout"] = (
            f"TASK [Update project using git]\nfatal: [localhost]: FAILED! => {json.dumps({'msg': reason})}\n"
        )
        update["status"] = "failed"
        return
    files = sorted(path for path in directory.rglob("*") if path.is_file())
    digest = hashlib.sha1(b"".join(path.read_bytes() for path in files)).hexdigest()
    update |= {"status": "successful", "scm_revision": digest}
    project |= {
        "scm_revision": digest,
        "playbooks": [str(path.relative_to(directory)) for path in files if _is_playbook(path)],
        "needs_collections": (directory / REQUIREMENTS).exists(),
        "has_collections": bool(awx.get("organizations", project["organization"]).get("galaxy_credentials")),
    }


def _is_playbook(path: Path) -> bool:
    return path.suffix == ".yml" and bool(_PLAYBOOK.search(path.read_text()))


def _update_source(awx: Awx, source: dict[str, Any], update: dict[str, Any]) -> None:
    """Simulate AWX's run of ansible-inventory, in an image that has the collection unless the project requires it."""
    project = awx.get("projects", source["source_project"])
    path = awx.repositories[project["scm_url"]] / source["source_path"]
    environment = source_environment(source)
    places = environment.get("ANSIBLE_COLLECTIONS_PATH", "").split(":")
    update["scm_revision"] = project["scm_revision"]
    config = awx.repositories[project["scm_url"]] / "ansible.cfg"
    named = re.search(r"vault_password_file *= *(.+)", config.read_text() if config.exists() else "")
    if named and not Path(file := environment.get("ANSIBLE_VAULT_PASSWORD_FILE", named[1])).is_file():
        update |= {"status": "failed", "stdout": f"[ERROR]: The vault password file {file} was not found\n"}
        return
    if path.is_dir():  # of the user's own hosts, which the double does not store
        is_encrypted = any(file.read_text().startswith("$ANSIBLE_VAULT") for file in path.rglob("*") if file.is_file())
        problem = "[ERROR]: Attempting to decrypt but no vault secrets found.\n"
        update |= {"status": "failed", "stdout": problem} if is_encrypted else {"status": "successful"}
        return
    content = path.read_text() if path.exists() else ""
    problem = ""
    if content.startswith("$ANSIBLE_VAULT"):
        problem = "Attempting to decrypt but no vault secrets found."
    elif project.get("needs_collections") and not (COLLECTIONS in places and project["has_collections"]):
        problem = "inventory config specifies unknown plugin 'selfheal.cluster.nodes'"
    elif environment.get("SELFHEAL_CLUSTER_DISCOVER", "").lower() != "false":
        problem = "topology 'chat': no nameserver answers"
    elif content:
        problem = _first_error(_read_topologies(content))
    if problem or not content:
        update |= {
            "status": "failed",
            "stdout": _PLUGIN_WARNING.format(problem) * bool(problem) + _UNPARSED.format(path),
        }
        return
    update["status"] = "successful"
    topologies = _read_topologies(content)
    inside = {host["name"]: host for host in awx.all("hosts") if host["inventory"] == source["inventory"]}
    for name, host in inside.items():
        if source["overwrite"] and source["id"] in host["inventory_sources"] and name not in topologies:
            awx.remove("hosts", host["id"])
    for name, options in topologies.items():
        # A host from another source is shared, and is deleted when either source drops it.
        host = inside.get(name) or awx.add(
            "hosts", {"name": name, "inventory": source["inventory"], "inventory_sources": []}
        )
        host["inventory_sources"] = sorted({*host["inventory_sources"], source["id"]})
        # ansible-inventory marks text that is not a template as unsafe.
        variables = {"topology_strategy": {"__ansible_unsafe": options["strategy"]}}
        variables |= {f"topology_{key}": options[key] for key in ("config", "memory", "on_event") if key in options}
        host["variables"] = json.dumps(variables)


def source_environment(source: Mapping[str, Any]) -> dict[str, str]:
    """Return a source's variables as its update gets them. YAML's ``false`` becomes ``False``."""
    return {name: str(value) for name, value in (yaml.safe_load(source["source_vars"]) or {}).items()}


def _read_topologies(content: str) -> dict[str, Any]:
    return dict(yaml.load(content, yaml.BaseLoader)["topologies"])  # this loader accepts the tag !vault


def _first_error(topologies: dict[str, dict[str, Any]]) -> str:
    """Return the error of the first invalid topology. In AWX it fails the file, even with discovery off."""
    wrong = ((name, options["strategy"]) for name, options in topologies.items())
    name, strategy = next((one for one in wrong if one[1] not in ("dns", "static", "inventory", "command")), ("", ""))
    return f"topology {name!r}: strategy: {strategy!r} is wrong" if name else ""
