# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decodes untrusted text and makes it safe to show in a message."""

import json
import re
from collections.abc import Iterable

from .secrets import MASK, mask_tracked_secrets

MAX_LINE_LENGTH = 400
_MAX_SCANNED_LENGTH = 4 * MAX_LINE_LENGTH
MAX_MASKED_LENGTH = 16384
"""How much of a program's output is searched for secrets, which are not recognised once cut or reformatted."""
_MIN_SECRET_LENGTH = 6
"""Secrets shorter than this are not masked, because masking them would make the text unreadable."""
# Patterns that look like a credential: an authorization header, the userinfo of a URL, a JSON Web Token, a value whose
# name suggests a secret, and any long run of letters and digits (such as a cloud key, even if percent-encoded).
_CREDENTIAL_PATTERNS = (
    re.compile(r"\b(bearer |basic )\s*[^\s,;'\"]{6,}", re.IGNORECASE),
    re.compile(r"(://)[^\s/@]+(?=@)"),
    re.compile(r"()\beyJ[\w-]{8,}(?:\.[\w-]*){0,4}"),
    re.compile(
        r"((?:token|secret|passwo?r?d|passphrase|credentials?|api.?key|access.?key\w*|sig(?:nature)?(?![a-z]))[\w-]*"
        r"(?:\s*=\s*|[\"']\s*[:=]\s*|(?::\s*|\s+)(?=[^\s:,;]*[0-9])(?=[^\s:,;]{8}))[\"']?)[^\s,;\"']+",
        re.IGNORECASE,
    ),
    re.compile(
        r"(?!(?<=\[SSL: )[A-Z0-9_]+\])"  # OpenSSL's name for an error, such as TLSV13_ALERT_CERTIFICATE_REQUIRED
        r"()(?<![\w/+%-])(?=[\w/+%-]*[0-9])(?=[\w/+%-]*[A-Za-z])[\w+%-][\w/+%-]{31,}={0,2}"
    ),
)

_QUOTE_OR_CLAUSE_END = re.compile(r"""`[^`]*`?|(?<!\w)'[^']*'?|"[^"]*"?|(?P<end>[.,;:](?= )|(?=\n))""")
_SIGN_OF_COMMAND = re.compile(r"`|\b[Rr]un\b| --?[a-z]|(ctl|-cli) |\b(ansible|rabbitmq)-")
_TRACEBACK_FRAME = re.compile(r'^  File ".*\n(?: .*\n)*', re.MULTILINE)


def make_printable(text: str, instead: str = "?") -> str:
    """Replace control characters and line breaks in the text."""
    return "".join(character if character.isprintable() else instead for character in text)


def truncate(text: str, max_length: int) -> str:
    """Shorten a message at the end of a sentence or a clause, so that no part of a command is left to be pasted.

    A long clause without a command, such as a name or a program's output, is cut anywhere.
    """
    if len(text) <= max_length:
        return text
    kept, half = text[: max_length - 1], max_length // 2
    clauses = [one.end() for one in _QUOTE_OR_CLAUSE_END.finditer(kept) if one.lastgroup]
    sentences = [end for end in clauses if end >= half and kept[end - 1] == "."]
    end = max(sentences or clauses, default=0)
    if end < half:
        command = _SIGN_OF_COMMAND.search(text, end, max_length + half)
        if not command:
            return f"{kept}…"
        end = end or max(0, kept.rfind(" ", 0, command.start()))
    return f"{kept[:end]} …".lstrip()


def truncate_to_one_line(text: str) -> str:
    """Return the text as one printable line of limited length."""
    return " ".join(make_printable(text[:_MAX_SCANNED_LENGTH], " ").split())[:MAX_LINE_LENGTH]


def skip_traceback(text: str) -> str:
    """Return a program's output from the exception of its last Python traceback on, or all of it if it has none."""
    return _TRACEBACK_FRAME.split(text)[-1] or text


def summarize_output(output: bytes) -> str:
    """Shorten a command's output to one printable line, for use in a message."""
    text = mask_tracked_secrets(skip_traceback(output.decode(errors="replace"))[:MAX_MASKED_LENGTH])
    lines = (line.strip() for line in text.split("\n"))
    return make_printable(" ".join(filter(None, lines))[:200])


def mask_credentials(text: str, secrets: Iterable[str]) -> str:
    """Mask the given secrets in the text, and anything else that looks like a credential."""
    for secret in sorted(set(secrets), key=len, reverse=True):
        if len(secret) >= _MIN_SECRET_LENGTH:
            text = text.replace(secret, MASK)
    for pattern in _CREDENTIAL_PATTERNS:
        text = pattern.sub(rf"\1{MASK}", text)
    return text


def decode_file(content: bytes) -> str:
    """Decode UTF-8 or UTF-16, with or without a byte order mark. Lines end in LF, and invalid bytes become U+FFFD."""
    return re.sub(r"\r\n?", "\n", content.decode(json.detect_encoding(content), "replace"))


def is_damaged_utf16(content: bytes) -> bool:
    """Return True for UTF-16 that ends within a character, or to which lines were appended in another encoding."""
    has_foreign_end = content.endswith(b"\n") and not decode_file(content).endswith("\n")
    return json.detect_encoding(content).startswith("utf-16") and (len(content) % 2 == 1 or has_foreign_end)


def strip_comment(line: str) -> str:
    """Return a line of a node list without its ``#`` comment, its outer blanks, and the byte order mark of its file."""
    return re.split(r"#(?<!\S#)", line.removeprefix("\ufeff"), maxsplit=1)[0].strip()
