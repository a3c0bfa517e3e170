# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``driver_config.tls``, and the TLS context built from it. Messages never show the content of a key."""

import ssl
from collections.abc import Mapping
from typing import Any, NoReturn

from ..._io.secrets import read_secret_file
from ..._io.text import decode_file
from ..._model.errors import OptionError
from ..._model.options import Option, Spec
lazy from ..._io.tls import TlsSettings

TLS_SPEC: Spec = {
    "ca_cert": {"type": "path"},
    "check_hostname": {"type": "bool", "default": True},
    "client_cert": {"type": "path"},
    "client_key": {"type": "path"},
    "validate_certs": {"type": "bool", "default": True},
}
TLS = Option("dict", options=TLS_SPEC)


_MAX_BYTES = 4 * 1024 * 1024
_PRIVATE_KEY = "PRIVATE KEY-----"


def load_tls(driver_config: Mapping[str, Any]) -> TlsSettings | None:
    """Build the TLS settings of a driver, or return None if ``tls`` is unset.

    :raises OptionError: a file is missing, unreadable or invalid, or the key does not match the certificate.
    """
    settings = driver_config["tls"]
    if settings is None:
        return None
    options = {**{key: option.get("default") for key, option in TLS_SPEC.items()}, **settings}
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    # With renegotiation a member could make a write wait for a read.
    context.options |= ssl.OP_NO_RENEGOTIATION
    context.check_hostname = False  # checked later, by the rules that members use among themselves
    if not options["validate_certs"]:
        context.verify_mode = ssl.CERT_NONE
    if options["ca_cert"] is not None:
        context.load_verify_locations(cadata=_read_certificates(options, "ca_cert"))
    elif options["validate_certs"]:
        context.load_default_certs(ssl.Purpose.SERVER_AUTH)
    if options["client_cert"] is not None:
        _load_client_certificate(options, context)
    elif options["client_key"] is not None:
        raise _tls_option_error("client_cert", "is required by client_key")
    return TlsSettings(
        context, options["check_hostname"] and options["validate_certs"], options["client_cert"] is not None
    )


class _EncryptedKeyError(Exception):
    pass


def _tls_option_error(key: str, problem: str) -> OptionError:
    return OptionError(f"driver_config.tls.{key}", problem)


def _read_certificates(options: Mapping[str, Any], key: str) -> str:
    """Return the text of a file that contains at least one certificate."""
    text = _read_file(options, key)
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=text)
    except ssl.SSLError, ValueError:
        raise _tls_option_error(key, f"{options[key]!r} contains no valid certificate in PEM form") from None
    return text


def _load_client_certificate(options: Mapping[str, Any], context: ssl.SSLContext) -> None:
    text = _read_certificates(options, "client_cert")
    key = "client_cert" if options["client_key"] is None else "client_key"
    if _PRIVATE_KEY not in (_read_file(options, key) if key == "client_key" else text):
        problem = f"{options[key]!r} contains no private key in PEM form"
        raise _tls_option_error(key, problem if key == "client_key" else f"{problem}, and client_key is not set")
    try:
        context.load_cert_chain(options["client_cert"], options["client_key"], _reject_passphrase)
    except _EncryptedKeyError:
        problem = (
            "is encrypted, but passphrases are not supported: use an unencrypted key file that only its owner can read"
        )
    except OSError as error:
        reason = getattr(error, "reason", None) or error.strerror or "no reason given"
        if reason == "KEY_VALUES_MISMATCH":
            problem = f"does not match the certificate in {options['client_cert']!r}"
        else:
            problem = f"cannot be used: {reason.lower().replace('_', ' ')}"
    else:
        return
    raise _tls_option_error(key, f"the key in {options[key]!r} {problem}")


def _read_file(options: Mapping[str, Any], key: str) -> str:
    path = options[key]
    content = read_secret_file(f"driver_config.tls.{key}", path, _MAX_BYTES + 1)
    if len(content) > _MAX_BYTES:
        raise _tls_option_error(key, f"{path!r} is too large: the limit is {_MAX_BYTES} bytes")
    # There may be comments in any language between the certificates.
    return decode_file(content).encode("ascii", "ignore").decode()


def _reject_passphrase() -> NoReturn:
    raise _EncryptedKeyError
