# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the ``ansible-playbook`` command that runs a hook with the inventory, variables and logins of this run."""

import os
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml
from ansible import constants as C
from ansible import context
from ansible.parsing.vault import VaultHelper
from ansible.template import is_trusted_as_template

from .._inventory.cluster_file import DEFINITION, definition_group_name
from .._inventory.playbooks import is_own_playbook
from .._inventory.vault import share_vault_passwords
from .._monitor.health_files import DIRECTORY_VARIABLE
from .._topology.caller import is_reference
from .._topology.definition import TopologyDefinition
from .._topology.layers import SETTINGS, Origin
from .hook import Hook

_OPTIONS = {
    "remote_user": "--user",
    "private_key_file": "--private-key",
    **{
        name: f"--{name.replace('_', '-')}"
        for name in (
            *("timeout", "become_method", "become_user", "become_password_file", "connection_password_file"),
            *("ssh_common_args", "ssh_extra_args", "sftp_extra_args", "scp_extra_args"),
        )
    },
}
_NO_HOST = (
    "the topology has no host. Remove topology_hosts: false from the cluster file. In AWX, run the loop with the "
    "playbook selfheal.cluster.converge and the inventory of the schedule"
)
_NOT_OF_PLAY = (
    "ansible_play_",
    "ansible_role_",
    "ansible_parent_role_",
    "ansible_dependent_",
    "__converge",
    "__playbook",
)
_SET_BY_ANSIBLE = (
    *("ansible_collection_name", "ansible_facts", "environment", "group_names", "groups", "play_hosts"),
    *("role_name", "role_names", "role_path", "role_uuid", "vars"),
)


def why_no_second_playbook(topology: TopologyDefinition) -> str:
    """Return why another process of Ansible cannot run a hook for this host, or nothing if it can."""
    files = (context.CLIARGS.get(name) for name in ("become_password_file", "connection_password_file"))
    is_piped = any(file and not os.path.isfile(file) for file in files)
    if is_piped or context.CLIARGS.get("ask_pass") or context.CLIARGS.get("become_ask_pass"):
        return "a password was typed or piped in. Use --become-password-file or --connection-password-file with a file"
    caller, name = topology.caller, topology.name
    if stored := caller.inventory.groups.get(definition_group_name(name)) if topology.host else None:
        # The other process runs one of the collection's playbooks.
        return "" if stored.vars[DEFINITION].get("may_have_host") or topology.has_host else _NO_HOST
    if not topology.variables.get("inventory_file") and name in caller.inventory.hosts:
        return "a task has added the topology's host. Put the host into an inventory"
    if (
        caller.task.delegate_to not in (None, name)
        and caller.variables["hostvars"][name].get("ansible_connection") != "local"
    ):
        return "the role is delegated. Run it in a play on localhost"
    return ""


class CommandLine:
    """The command for the hooks of this run. Create it in Ansible's worker, which shares its Vault passwords."""

    def __init__(self, topology: TopologyDefinition) -> None:
        task, variables = topology.caller.task, topology.variables
        self.directory = os.getcwd()
        # A topology in the inventory refuses settings in a play's variables, so the call's settings are passed with -e.
        of_call = {name for one in topology.layers if one.origin is Origin.CALL for name in one.values if topology.host}
        written = dict(topology.caller.variables)  # a secret stays a template
        if "topology_policy" in of_call:
            written["topology_policy"] = topology.resolve("topology_policy")
        self._extra = {
            **task.get_variable_manager().extra_vars,
            **{name: written[name] for name in SETTINGS.intersection(of_call, written)},
        }
        self._of_play = _find_variables_of_play(topology)
        self._beside = _find_directories_beside_playbook(task, variables)
        # Ansible overwrites a running task's connection with the one in use, which is local here.
        around = task.get_first_parent_include() or task.get_play()
        self._arguments = [*_options_of_run(variables), f"--connection={around.connection}"]
        playbooks = [os.path.dirname(os.path.abspath(one)) for one in context.CLIARGS["args"] if os.path.isfile(one)]
        self.environment = {
            **{name: value for name, value in os.environ.items() if name != DIRECTORY_VARIABLE},
            "ANSIBLE_COLLECTIONS_PATH": _search_path(playbooks, "collections", "COLLECTIONS_PATHS"),
            "ANSIBLE_ROLES_PATH": _search_path(playbooks, "roles", "DEFAULT_ROLES_PATH"),
            "ANSIBLE_STDOUT_CALLBACK": "selfheal.cluster.summary",
            "ANSIBLE_LOCAL_TEMP": C.DEFAULT_LOCAL_TMP,
            "ANSIBLE_ASK_VAULT_PASS": "false",
            "ANSIBLE_FORCE_COLOR": "false",
            "PYTHONUNBUFFERED": "1",
        }

    def build(self, hook: Hook, private: Path) -> list[str]:
        """Write the variables to files in a private directory, and return the command that reads them."""
        own = {"host": hook.host, "path": hook.path, "timeout": hook.timeout, "mailbox": str(private)}
        for name, values in (("extra", {**self._extra, "__event": own}), ("play", self._of_play)):
            (private / f"{name}.yml").write_text(yaml.serialize(_to_node(values)), encoding="utf-8")
        for directory in self._beside:
            (private / directory.name).symlink_to(directory)
        if self._beside:  # Ansible reads the variables beside an inventory, even if that has no host
            (private / "hosts.yml").write_text("all: {hosts: {}}\n")
        inventories = [f"--inventory={private}/hosts.yml"] if self._beside else []
        arguments = [
            *self._arguments,
            *inventories,
            f"--extra-vars=@{private}/extra.yml",
            "selfheal.cluster.internal.run_event_hook",
        ]
        return [sys.executable, "-P", "-m", "ansible.cli.playbook", *arguments]


def _find_directories_beside_playbook(task: Any, variables: Mapping[str, Any]) -> list[Path]:
    """Return the ``group_vars`` and ``host_vars`` of the user's playbook, which may say how to reach a host."""
    sources, directory = variables.get("ansible_inventory_sources", ()), task.get_loader().get_basedir()
    if not is_own_playbook() or directory in (one if os.path.isdir(one) else os.path.dirname(one) for one in sources):
        return []
    return [path for name in ("group_vars", "host_vars") if (path := Path(directory, name).absolute()).is_dir()]


def _find_variables_of_play(topology: TopologyDefinition) -> dict[str, Any]:
    """Return the variables from the user's own play and its roles."""
    task, manager = topology.caller.task, topology.caller.variable_manager
    host = topology.host or topology.caller.inventory.get_host(topology.name)
    if not (host and is_own_playbook()):
        return {}
    # A running task's variables include its local connection, which must not apply to a hook's delegated tasks.
    in_play = manager.get_vars(task.get_play(), host, None if task.run_once else task, False)
    of_host = manager.get_vars(host=host, include_hostvars=False)
    in_play = {key: value for key, value in in_play.items() if not (topology.host and key in SETTINGS)}
    return {
        key: value
        for key, value in in_play.items()
        if not (key in _SET_BY_ANSIBLE or key.startswith(_NOT_OF_PLAY) or is_reference(key, value))
        and (key not in of_host or _differs(value, of_host[key]))
    }


def _differs(one: Any, other: Any) -> bool:
    """Compare two values without decrypting them."""
    return one is not other and yaml.serialize(_to_node(one)) != yaml.serialize(_to_node(other))


def _options_of_run(variables: Mapping[str, Any]) -> Iterator[str]:
    given = context.CLIARGS
    yield from (f"--inventory={source}" for source in variables.get("ansible_inventory_sources", ()))
    yield from (f"--vault-id={one}" for one in share_vault_passwords())
    yield from (f"{option}={given[name]}" for name, option in _OPTIONS.items() if given.get(name))
    yield from (f"--module-path={path}" for path in given.get("module_path") or ())
    yield from (f"--{name}" for name in ("become", "diff") if given.get(name))
    yield from (f"--skip-tags={tag}" for tag in given.get("skip_tags") or ())
    yield from ["-v"] * given.get("verbosity", 0)


def _search_path(playbooks: list[str], name: str, setting: str) -> str:
    return os.pathsep.join([*(os.path.join(one, name) for one in playbooks), *getattr(C, setting)])


def _to_node(value: Any) -> yaml.Node:
    """Return a value as YAML, in which templates stay templates, text stays text, and Vault values stay encrypted."""
    if ciphertext := VaultHelper.get_ciphertext(value, with_tags=False):
        return yaml.ScalarNode("!vault", ciphertext, style="|")
    if isinstance(value, Mapping):
        return yaml.MappingNode("tag:yaml.org,2002:map", [(_to_node(key), _to_node(one)) for key, one in value.items()])
    if isinstance(value, (list, tuple, set)):
        return yaml.SequenceNode("tag:yaml.org,2002:seq", list(map(_to_node, value)))
    for kind in (bool, int, float):
        if value is None or isinstance(value, kind):
            return yaml.representer.SafeRepresenter().represent_data(None if value is None else kind(value))
    # Ansible reads an unsafe "1" as a number.
    is_unsafe = not is_trusted_as_template(value) and ("{" in str(value) or str(value).startswith("#jinja2"))
    return yaml.ScalarNode("!unsafe" if is_unsafe else "tag:yaml.org,2002:str", str(value), style='"')
