# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the Vault passwords of this Ansible run available to the ``ansible-inventory`` that a discovery starts."""

import os
import tempfile
from contextlib import suppress
from functools import cache

from ansible import context
from ansible.parsing.vault import PromptVaultSecret, VaultSecretsContext

from ...module_utils._io.run_context import SCHEDULE_VARIABLE

_VAULT_ERRORS = ("no vault secrets", "undecryptable", "vault password must be specified")
MEMORY_DIRECTORY = "/dev/shm"  # noqa: S108 - tempfile creates a private file there
_PIPES = ("/dev/fd/", "/dev/stdin", "/proc/")
_PROMPTS = ("prompt", "prompt_ask_vault_pass")


def is_vault_error(error: BaseException) -> bool:
    """Whether an error of Ansible means that a Vault password is missing or wrong."""
    return any(text in str(error).lower() for text in _VAULT_ERRORS)


def describe_missing_password() -> str:
    """Return the message for a Vault error, with the remedy for a run by hand or for a scheduled run."""
    remedy = (
        "Give it to the role schedule as ANSIBLE_VAULT_PASSWORD in schedule_secrets"
        if os.environ.get(SCHEDULE_VARIABLE)
        else "Pass it with --vault-password-file, --vault-id or --ask-vault-pass, or set ANSIBLE_VAULT_PASSWORD_FILE"
    )
    return f"This run has no Vault password that decrypts a file or value. {remedy}"


def vault_ids_of_run() -> list[str]:
    """Return the values for ``--vault-id`` that give another process the passwords of this run's command line."""
    given = [*(context.CLIARGS.get("vault_ids") or ()), *(context.CLIARGS.get("vault_password_files") or ())]
    files = (str(one) for one in given if str(one).rpartition("@")[2] not in _PROMPTS)
    return [*files, *_share_passwords(os.getpid(), only_typed=True)]


def vault_options() -> list[str]:
    """Return the options with which a later command gets this run's passwords. A pipe cannot be read again."""
    ids, files = (map(str, context.CLIARGS.get(name) or ()) for name in ("vault_ids", "vault_password_files"))
    given = [*(("--vault-id", one) for one in ids), *(("--vault-password-file", one) for one in files)]
    kept = [pair for pair in given if not pair[1].rpartition("@")[2].startswith(_PIPES)]
    asks = context.CLIARGS.get("ask_vault_pass") or len(kept) < len(given)
    return [*(word for pair in kept for word in pair), *(["--ask-vault-pass"] if asks else [])]


def share_vault_passwords() -> list[str]:
    """Return Vault IDs for all passwords of this run, so that no pipe or password script has to be read again."""
    return _share_passwords(os.getpid(), only_typed=False) or vault_ids_of_run()


@cache
def _share_passwords(process: int, only_typed: bool) -> list[str]:
    """Return a Vault ID for each password, or none on a system other than Linux.

    Each password is in an anonymous file in memory, which only this user can open and which ends with this process.
    """
    current = VaultSecretsContext.current(optional=True)
    shared = []
    for label, secret in current.secrets if current else ():
        if isinstance(secret, PromptVaultSecret) or not only_typed:
            # Without /dev/shm, the discovery reports the missing password. Some Pythons lack os.memfd_create.
            with suppress(OSError), tempfile.TemporaryFile(dir=MEMORY_DIRECTORY) as file:
                file.write(secret.bytes)
                shared.append(f"{label}@/proc/{process}/fd/{os.dup(file.fileno())}")
    return shared
