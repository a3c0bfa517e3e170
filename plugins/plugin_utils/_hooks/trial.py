# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that a schedule's trial adds to ``status``, for mistakes that would otherwise look like an outage."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import EncryptedString

from ...module_utils._config.sources import written_sources
from ...module_utils._model.nodes import PARTIAL
from ...module_utils._model.reasons import Verdict
from .._topology.definition import TopologyDefinition
from .._topology.hook_variables import find_named_variables
from .command_line import CommandLine
from .hook import Hook, build_test_event
from .hook_process import start_hook_process

_END_OF_AWX_MARKER = "\x1b[K"
"""In an AWX job, ansible-runner puts an event's ID before each line of the hook's output."""


def check_vault_password(
    result: Mapping[str, Any], params: Mapping[str, Any], encrypted: Sequence[str], loader: DataLoader
) -> None:
    """Check whether an inventory source failed while none of the project's encrypted files can be decrypted.

    :raises ValueError: that is the case.
    """
    strategies = [one["strategy"] for one in written_sources(params).values()]
    is_one_missing = len(strategies) > 1 and result.get("status") == PARTIAL
    has_failed = is_one_missing or result.get("verdict") == Verdict.DISCOVERY_FAILED
    if "inventory" not in strategies or not has_failed or not encrypted:
        return
    for path in encrypted:
        with suppress(AnsibleError):
            loader.get_text_file_contents(path)
            return
    raise ValueError(
        f"the inventory cannot be read, and the schedule cannot decrypt {encrypted[0]}. Give the Vault password as "
        "ANSIBLE_VAULT_PASSWORD in schedule_secrets"
    )


def check_task_file(option: str, path: str, variables: Mapping[str, Any], loader: DataLoader) -> None:
    """Check a task file that ``status`` does not run.

    :raises ValueError: the file cannot be read as a list of tasks, or names a variable that cannot be decrypted.
    """
    try:
        tasks = loader.load_from_file(path)
    except AnsibleError as error:
        raise ValueError(f"{option}: the file {path} cannot be read: {error}") from None
    if tasks is not None and not isinstance(tasks, list):
        raise ValueError(f"{option}: the file {path} is not a list of tasks")
    for name, value in find_named_variables(loader.get_text_file_contents(path), variables).items():
        try:
            str(value if isinstance(value, EncryptedString) else "")
        except AnsibleError:
            raise ValueError(
                f"{option}: the schedule cannot decrypt the variable {name}. A schedule has one Vault password, "
                "ANSIBLE_VAULT_PASSWORD in schedule_secrets. Set it, and encrypt the variable with that password"
            ) from None


def send_test_event(topology: TopologyDefinition, hook: Hook, result: Mapping[str, Any]) -> None:
    """Run the hook ``on_event`` for a test event.

    :raises ValueError: the hook has failed.
    """
    lines: list[str] = []
    try:
        with start_hook_process(CommandLine(topology), hook, lines.append) as process:
            problem = process.deliver(lambda: build_test_event(result))
    except OSError as error:
        problem = str(error)
    if problem:
        plain = (line.rpartition(_END_OF_AWX_MARKER)[2] for line in lines)
        errors = [line.removeprefix("[ERROR]: ") for line in plain if line.startswith(("[ERROR]: ", "fatal: "))]
        cause = (errors or [problem])[0].rstrip(".")
        advice = ". A schedule has only the variables of its schedule_inventories" if "is undefined" in cause else ""
        raise ValueError(f"on_event: the hook failed for the test event: {cause}{advice}")
