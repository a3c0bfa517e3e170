# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the warnings and errors of ``ansible-inventory`` without quoting the content of a source.

Ansible's messages quote keys, values and whole lines, even from an encrypted file. So a message about a file's syntax
is replaced by a fixed text. Other messages, such as a cloud's, are quoted without the words that occur in the sources.
"""

import os
import re
import shlex
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property

from ..._io.programs import sanitize_program_message
from ..._io.secrets import MASK
from ..._io.text import skip_traceback
from ..common.programs import NESTED_PROBLEM
from .settings import NO_SOURCE_FILE

PROGRAM = "ansible-inventory"
MAX_SCANNED_BYTES = 1 << 20
YAML_SUFFIXES = (".yml", ".yaml", ".json")
ENCRYPTED = b"$ANSIBLE_VAULT"
REDACTED = "$REDACTED$"
"""What Ansible prints for a value of an encrypted file, even where that value is only a letter of another word."""


def _allow_masks(text: str) -> str:
    """Return a pattern for a text in which Ansible may have masked parts of words. ``*`` stands for a word.

    A mask never stands for a space. Two masks and a word could otherwise pass for a whole sentence.
    """
    mask, fixed = re.escape(REDACTED), {"*": r"\S+", " ": " "}
    return "".join(fixed.get(one, f"(?:{re.escape(one)}|{mask}|(?<={mask}))") for one in text)


_HARMLESS_WARNINGS = (
    "Invalid characters were found in group names but not replaced, use -vvvv to see details",
    "Invalid characters were found in group names and automatically replaced, use -vvvv to see details",
    "Collection * does not support Ansible version *",
)
_HARMLESS = re.compile(
    # A warning that is masked entirely could be any warning.
    rf"^(?:\[{_allow_masks('WARNING')}\]: (?=.*[a-z])(?:{'|'.join(map(_allow_masks, _HARMLESS_WARNINGS))}"
    rf"|{_allow_masks('Found variable using reserved name')} '(\S+)'\."
    rf"(?:\n{_allow_masks('Origin')}: .*\n(?:\n(?:\1|(?:[ \d]|{re.escape(REDACTED)}[ \d]).*"
    rf"|\({_allow_masks('source not shown')}: .*\)|))*)?)"
    r"|\S.*:\d+: (?:\w*Deprecation|InsecureRequest)Warning: .*(?:\n  .*)?)$",
    re.MULTILINE,
)
"""The warnings that say nothing about missing hosts, with the lines of source text that follow them."""
_UNUSABLE_PASSWORD = re.compile(r"\[WARNING\]: Error (?:getting vault password file|in vault password file loading) \(")
_LOGGED_WARNING = re.compile(r" p=\d+ u=.*? n=(.+?) (?:WARNING|ERROR|CRITICAL)\| (.*)")
_PREFIX = re.compile(rf"^(?:\[(?:{_allow_masks('WARNING')}|{_allow_masks('ERROR')})\]:|ERROR:) ?", re.MULTILINE)
_ORIGIN = re.compile(r"^Origin: (/.*?)(?::(\d+))?(?::\d+)?$", re.MULTILINE)
_SKIPPED_KEY = re.compile(r"Skipping (?:(?:unexpected )?key \(|.* as this is not a valid group definition)")
_UNMATCHED = re.compile(r"Could not match supplied host pattern, ignoring: (.*)")
_NO_VAULT_PASSWORD = re.compile(r"no vault secrets|vault password (?:must be specified|prompt)")
_PLUGIN_FAILURE = re.compile(r"Failed to parse inventory with '(?:ansible\.builtin\.)?(\S+)' plugin: ")
_SCRIPT_STDERR = "\nStandard error from inventory script:\n"
_SCRIPT_EXIT = re.compile(r"Inventory script (?:returned|result)")
_SHELL_ERROR = re.compile(r"(/.+?): (?:line )?(\d+): ")
_INI_QUOTE = re.compile(r"definition '(.*)': |got: (.*)|entry: '(.*)'\. |pattern '(.*)' supplied|Section (\[.*?\])")
_PLUGIN_NAME = re.compile(r"""\bplugin["']?: *["']?[\w.]+""")
_FIXED_TEXTS = {
    "(?:YAML|JSON) parsing failed": "invalid YAML or JSON",
    "Found duplicate mapping key": "a key appears twice in one mapping",
    "Could not (?:set|add host|generate) |No key or key resulted empty": (
        "an expression in compose, groups or keyed_groups failed"
    ),
}


def read_source(path: str) -> bytes:
    """Return the beginning of a file, without waiting for a named pipe.

    :raises OSError: the file cannot be read.
    """
    with open(path, "rb", opener=lambda name, flags: os.open(name, flags | os.O_NONBLOCK)) as file:
        return file.read(MAX_SCANNED_BYTES) or b""


class Messages:
    """The messages of one run of ``ansible-inventory``.

    :param sources: the absolute paths of the sources.
    :param directory: the working directory of the run, whose ``group_vars`` and ``host_vars`` Ansible reads too.
    :param unparsed_path: the source that no plugin could parse, if any.
    """

    def __init__(self, stderr: str, sources: Sequence[str], directory: str, unparsed_path: str | None = None) -> None:
        self._text = _HARMLESS.sub("", _drop_password_warnings(stderr)).strip()
        self.unparsed_path = unparsed_path
        self._sources = sources
        self._directory = directory

    @property
    def command(self) -> str:
        """The command that shows the messages in full."""
        paths = map(self._shorten, self._sources)
        return shlex.join([PROGRAM, "--list", *(word for path in paths for word in ("-i", path))])

    def _shorten(self, path: str) -> str:
        """Return the relative path if possible, because the user has the project, not a schedule's copy of it."""
        inside = path[len(self._directory) + 1 :]
        return inside if inside and os.path.abspath(inside) == path else path

    def describe_warnings(self, log: str, has_slips: bool = False) -> list[str]:
        """Return a reason for each warning on standard error or in Ansible's log.

        :param has_slips: whether the caller reports the misplaced keys of a YAML file, with their lines.
        """
        printed = [message for message in self._split() if not (has_slips and _SKIPPED_KEY.match(message))]
        # The log repeats Ansible's own messages. urllib3 logs its retries, and raises an error if the last one fails.
        logged = [
            text
            for logger, text in _LOGGED_WARNING.findall(log)
            if logger != "urllib3.connectionpool" and not (logger == "ansible" and _PREFIX.match(text))
        ]
        return [
            f"{PROGRAM} printed a warning, so hosts may be missing: {text}. To see the warning, run: {prefix}"
            f"{self.command}"
            for prefix, messages in (("", printed), ("ANSIBLE_LOG_PATH=/dev/stderr ", logged))
            for text in dict.fromkeys(map(self._describe, messages))
        ]

    def describe_failure(self, failure: str, decrypt: Callable[[str], bytes]) -> str:
        """Return the reason why the program failed.

        :param failure: a phrase such as "failed with exit code 1".
        :param decrypt: returns the content of an encrypted file.
        """
        if NESTED_PROBLEM in self._text:
            return NESTED_PROBLEM
        if unmatched := _UNMATCHED.search(self._text):
            return (
                f"config.hosts: {sanitize_program_message(unmatched[1])!r} matches no group or host in the sources. "
                "If that host or group is gone, delete that part of the pattern, even if it is an exclusion. "
                f"Groups that are built from cached facts do not count. To list the groups, run {PROGRAM} --graph"
            )
        path = self.unparsed_path
        if _NO_VAULT_PASSWORD.search(self._text):
            return (
                f"{PROGRAM} has no Vault password that decrypts {path or 'the inventory'}. Name a password file or "
                "script with --vault-password-file, --vault-id, ANSIBLE_VAULT_PASSWORD_FILE or config.vault_ids. "
                "--ask-vault-pass works too, if the topology runs on a Linux controller without become or async"
            )
        # Ansible reports the error of each plugin that tried the file. The later plugins are for other formats.
        messages = [message for message in self._split() if not message.startswith("Completely failed to parse")]
        if path and os.path.isdir(path) and not messages:
            return f"the directory {path} {NO_SOURCE_FILE}"
        attempts = [one for one in messages if _PLUGIN_FAILURE.match(one) and "no root 'plugin' key" not in one]
        causes = [self._describe(cause) for cause in attempts[:1] or messages[-1:]]
        ini = next((one for one in attempts if one.startswith("Failed to parse inventory with 'ini'")), None)
        # Without a telling name, Ansible tries an INI file as YAML first.
        if path and ini and not path.endswith(YAML_SUFFIXES) and not _SCRIPT_EXIT.search(attempts[0]):
            line = _find_ini_line(path, ini, decrypt)
            causes = [*causes[: attempts.index(ini)], "invalid INI inventory" + (f" at line {line}" if line else "")]
        reason = f"{PROGRAM} cannot parse {path}" if path else f"{PROGRAM} {failure}"
        return f"{reason}: {', or '.join(causes) or 'no message'}. To see the error, run: {self.command}"

    def _split(self) -> list[str]:
        """Return each message with its lines of details. Text without Ansible's prefix counts as one message."""
        before, *messages = _PREFIX.split(self._text)
        return [message.strip() for message in (before, *messages) if message.strip()]

    def _describe(self, message: str) -> str:
        line = (skip_traceback(message) if message.startswith("Traceback ") else message).partition("\n")[0]
        plugin = _PLUGIN_FAILURE.match(line)
        error = skip_traceback(message.partition(_SCRIPT_STDERR)[2]).strip().partition("\n")[0]
        if shell := _SHELL_ERROR.match(error or line):
            return f"a shell error in {sanitize_program_message(shell[1])}, line {shell[2]}"
        if plugin and plugin[1] == "script":
            return sanitize_program_message(f"{line[plugin.end() :]} {error}").rstrip(".")
        text = next((text for pattern, text in _FIXED_TEXTS.items() if re.search(pattern, line)), None)
        if not text and plugin and plugin[1] in ("ini", "yaml", "toml"):
            text = f"invalid {plugin[1].upper()} inventory"
        text = text or self._quote(line[plugin.end() :] if plugin else line)
        places = [
            f" in {path}, line {number}" for path, number in _ORIGIN.findall(message) if number and os.path.isfile(path)
        ]
        return text + "".join(places[-1:])

    def _quote(self, line: str) -> str:
        """Return a message with every word masked that occurs in a source."""
        content = self._content
        if content is None:
            return "the message is not shown, because it may quote an encrypted or unchecked file"
        known = set(re.findall(r"[^\W_]+", content))

        def mask_word(word: str) -> str:
            bare = word.strip("'\"()[],.:")
            if os.path.isabs(bare) and os.path.exists(bare):
                return word
            parts = re.findall(r"[^\W_]+", word)
            return MASK if (known.intersection(parts) if parts else bare and bare in content) else word

        return sanitize_program_message(" ".join(map(mask_word, line[:4096].split()))).rstrip(".")

    @cached_property
    def _content(self) -> str | None:
        """The text of all files that Ansible may have parsed, or None if a part of that text is unknown."""
        texts = []
        for path in self._list_files():
            try:
                content = read_source(path)
            except OSError:
                continue  # Ansible could not read it either
            # A script's own messages are in its code, and Ansible never quotes that code outside a syntax error.
            if not (content.startswith((b"#!", b"\x7fELF")) and os.access(path, os.X_OK)):
                if len(content) >= MAX_SCANNED_BYTES or ENCRYPTED in content:
                    return None
                texts.append(_PLUGIN_NAME.sub("", content.decode(errors="replace"), count=1))
        return "\n".join(texts)

    def _list_files(self) -> Iterator[str]:
        beside = {self._directory, *map(os.path.dirname, self._sources)}
        variables = [os.path.join(place, name) for place in beside for name in ("group_vars", "host_vars")]
        for path in (*self._sources, *variables):
            yield path
            for directory, _directories, names in os.walk(path, followlinks=True):
                yield from (os.path.join(directory, name) for name in names)


def _drop_password_warnings(stderr: str) -> str:
    """Remove the warnings about Vault password files and scripts that do not work here, and those scripts' output.

    Ansible loads its passwords before any source. If it then lacks a password that it needs, it reports that too.
    """
    lines = stderr.split("\n")
    end = max((number for number, line in enumerate(lines, 1) if _UNUSABLE_PASSWORD.match(line)), default=0)
    others = [line for line in lines[:end] if _PREFIX.match(line) and not _UNUSABLE_PASSWORD.match(line)]
    return "\n".join([*others, *lines[end:]])


def _find_ini_line(path: str, message: str, decrypt: Callable[[str], bytes]) -> int | None:
    """Return the number of the line that an error of the INI parser quotes, or None if that is not certain."""
    quote = _INI_QUOTE.search(message.partition("\n")[0])
    if not quote:
        return None
    try:
        content = read_source(path)
    except OSError:
        return None
    text = (decrypt(path) if content.startswith(ENCRYPTED) else content).decode(errors="replace")
    lines = [line.strip() for line in text.split("\n")]
    quoted = quote[quote.lastindex or 0].strip()
    found = [number for number, line in enumerate(lines, 1) if quoted in line and not line.startswith(("#", ";"))]
    if len(found) > 1:
        found = [number for number in found if quoted in (lines[number - 1], *lines[number - 1].split())]
    return found[0] if len(found) == 1 else None
