# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Masks secrets in a module's results, files and messages.

Ansible's own masking is not enough: it covers printed output but not a registered result or a file that
the collection writes.
"""

import re
from collections.abc import Collection
from typing import Any

from ansible.module_utils.secrets import mask_secrets

from .._model.aliases import map_strings
from .._model.errors import OptionError

MASK = "********"


def mask_tracked_secrets(text: str) -> str:
    """Mask the secrets that Ansible tracks, such as Vault values, whichever option or program they came through."""
    return mask_secrets(text, mask_placeholder=MASK)


def mask(value: Any, secrets: Collection[str]) -> Any:
    """Return a copy of ``value`` with the secrets masked in every string. Dictionary keys are not masked.

    The secrets that Ansible tracks are masked too, but only in messages, which are the strings with a space. Ansible
    tracks every value of an encrypted file, such as the user name ``rabbit``, and hooks need the node ``rabbit@mq1``.
    """
    texts = {text for secret in secrets if secret for text in secret_variants(secret)}
    longest_first = sorted(texts, key=len, reverse=True)  # one secret may contain another

    def mask_text(text: str) -> str:
        for secret in longest_first:
            text = text.replace(secret, MASK)
        return mask_tracked_secrets(text) if " " in text else text

    return map_strings(value, mask_text)


def read_secret_file(option: str, path: str, max_bytes: int) -> bytes:
    """Return up to ``max_bytes`` of the file that an option names, such as a cookie, a key or a kubeconfig.

    :raises OptionError: the file cannot be read. The message omits ``path``, which may be the secret by mistake.
    """
    try:
        with open(path, "rb") as file:
            return file.read(max_bytes)
    except FileNotFoundError:
        problem = "there is no file at this path"
    except (OSError, ValueError) as error:
        problem = f"the file cannot be read: {getattr(error, 'strerror', None) or 'its path has an invalid character'}"
    raise OptionError(option, f"{problem}. The path is not shown, in case it is the secret itself")


def secret_variants(secret: str) -> list[str]:
    """Return the values to try for a secret: first with surrounding whitespace stripped, then unchanged if different.

    Editors and ``ansible-vault`` add a trailing newline, which may or may not be part of the cluster's secret.
    """
    return list(dict.fromkeys((secret.strip() or secret, secret)))


def may_be_altered_by_yaml(secret: str) -> bool:
    """Return True if the secret looks like a number or a boolean, which YAML may have altered if it was unquoted."""
    return re.fullmatch(r"-?(?:[0-9]+(?:\.[0-9]+)?(?:e[+-][0-9]+)?|inf|nan)|True|False", secret) is not None
