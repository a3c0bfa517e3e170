# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the start of every printed ``ansible-playbook`` command, which selects the project, cluster and state."""

import os
import re
import shlex
from collections.abc import Iterator, Mapping

from ansible import context

from ...module_utils._io.run_context import RunContext
from .extra_vars import own_variable_arguments
from .playbooks import is_own_playbook
from .vault import vault_options

_MEMORY = "SELFHEAL_CLUSTER_MEMORY"
_SELECTING = (
    *(_MEMORY, "ANSIBLE_CONFIG", "ANSIBLE_HOME", "ANSIBLE_VAULT_PASSWORD_FILE", "AWS_PROFILE", "AWS_REGION"),
    *("KUBECONFIG", "K8S_AUTH_CONTEXT", "K8S_AUTH_HOST", "K8S_AUTH_KUBECONFIG"),
)
"""These may have been set for one command only. Each holds a path, a name or a URL."""
_LOGIN_IN_URL = re.compile(r"(?<=://)[^/]*@")
_LOGIN = {"remote_user": "--user", "private_key_file": "--private-key", "become_user": "--become-user"}
_VOLUME_VERSION = re.compile(r"/\.\.[^/]+")
"""The hidden directory to which Kubernetes links the files of a ConfigMap or a Secret."""


def with_command(run: RunContext, added: Mapping[str, str] | None = None) -> RunContext:
    """Return the context with its field ``command``.

    :param added: the environment variables that the task sets.
    """
    environment = {**os.environ, **(added or {})}
    names: tuple[str, ...] = _SELECTING
    words = ["ansible-playbook"]
    for source in run.inventories:
        words += "-i", shorten_inventory(source, run.is_scheduled)
    if run.is_scheduled:  # its files are private copies. A run by hand on its host finds its state directory
        names = (_MEMORY,) if environment.get(_MEMORY, "").startswith("kubernetes:") else ()
    else:
        words += *vault_options(), *_login_options(), *own_variable_arguments()
    if os.path.expanduser(environment.get("ANSIBLE_HOME", "")) == os.path.expanduser("~/.ansible"):
        del environment["ANSIBLE_HOME"]  # the default
    values = {name: _LOGIN_IN_URL.sub("", environment[name]) for name in names if environment.get(name)}
    assignments = (f"{name}={shlex.quote(value)} " for name, value in values.items())
    return run._replace(command="".join(assignments) + shlex.join(words))


def shorten_inventory(source: str, is_scheduled: bool) -> str:
    """Return the path by which the user's project knows an inventory, also in the schedule's copy."""
    if not (is_scheduled and os.path.isabs(source)):
        return source.removeprefix(f"{os.getcwd()}/")
    path, directory = (_VOLUME_VERSION.sub("", os.path.realpath(one)) for one in (source, os.curdir))
    return os.path.relpath(path, directory)


def _login_options() -> Iterator[str]:
    """Yield the options that choose the user, whose home has the state. In a user's playbook they are for servers."""
    given = {} if "args" not in context.CLIARGS or is_own_playbook() else context.CLIARGS
    yield from ("--become",) if given.get("become") else ()
    for name, option in _LOGIN.items():
        yield from (option, str(given[name])) if given.get(name) else ()
