# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the user's program: one JSON request on standard input, and one JSON reply on standard output."""

import asyncio
import json
import os
from typing import Any

from ..._io.process import CommandTimeoutError, run_to_exit
from ..._io.programs import find_program, sanitize_program_message
from ..._io.secrets import mask
from ..._model.errors import OptionError, UnreachableError
from ..._model.findings import Code
from ..._model.nodes import Node, node_host
from .protocol import READ, VERSION, BadReplyError, Json, check_reply
from .shipped import build_command

PROGRAM_PHASE = "program"
_FREE_TEXT = ("blocked", "error", "excluded", "message", "needed", "problems", "system", "version", "warning")


class ProgramError(UnreachableError):
    """The program timed out, crashed or printed a bad reply."""

    default_code = Code.COMMAND_FAILED
    phase = PROGRAM_PHASE


class Program:
    """The program in ``driver_config.program`` or ``argv``. ``label`` names it in messages, without its arguments.

    :raises OptionError: the program or its directory does not exist.
    :raises MissingLibraryError: a shipped program lacks its library.
    """

    def __init__(self, config: Json) -> None:
        directory = config["directory"]
        if directory and not os.path.isdir(directory):
            raise OptionError("driver_config.directory", f"{directory} is not a directory")
        self._config = config
        self._slots = asyncio.Semaphore(config["parallel"])
        if config["program"]:
            self._argv, self.label = build_command(config["program"]), f"{config['program']}.py"
        else:
            program, *arguments = config["argv"]
            self._argv = [find_program("driver_config.argv[0]", program, directory), *arguments]
            script = [word for word in arguments[:1] if os.path.isfile(os.path.join(directory or "", word))]
            self.label = os.path.basename((script or [program])[0])
        # A program that prints its request shows the secrets with escapes.
        self._secrets = {
            form
            for secret in (config["secrets"] or {}).values()
            for form in (
                secret,
                json.dumps(secret)[1:-1],
                json.dumps(secret, ensure_ascii=False)[1:-1],
                repr(secret)[1:-1],
            )
        }

    def describe_node(self, node: Node) -> Json:
        """Return a node as a request shows it."""
        port = node.known_port or self._config["port"] or node.port
        return {"name": node.name, "host": node_host(node), "port": port, "attributes": dict(node.attributes)}

    async def call(self, operation: str, node: Node, node_id: str | None = None, **fields: Any) -> Json:
        """Run one operation on a node, and return the validated reply.

        :param node_id: the node's member id, unless it is not known yet.
        :raises ProgramError: there is no valid reply.
        """
        config, limit = self._config, "timeout" if operation == READ else "change_timeout"
        request = {
            "protocol": VERSION,
            "operation": operation,
            "node": {**self.describe_node(node), **({"id": node_id} if node_id else {})},
            "timeout": config[limit],
            "options": config["options"] or {},
            "secrets": config["secrets"] or {},
            **fields,
        }
        label, stdin = f"{self.label} ({operation})", f"{json.dumps(request, default=str)}\n".encode()
        try:
            async with self._slots:
                done = await run_to_exit(label, self._argv, config[limit], config["directory"], stdin=stdin)
        except CommandTimeoutError as error:
            raise ProgramError(f"{error} (driver_config.{limit})", silent=True) from None
        except UnreachableError as error:
            raise ProgramError(str(error)) from None
        if done.failure:
            last_lines = mask(done.stderr.decode(errors="replace"), self._secrets).strip().splitlines()[-1:]
            raise ProgramError(": ".join((f"{label} {done.failure}", *map(self._make_safe, last_lines))))
        try:
            return self._with_safe_texts(check_reply(operation, json.loads(done.stdout)))
        except BadReplyError as error:
            raise ProgramError(f"{label} printed a bad reply: {self._make_safe(str(error))}") from None
        except ValueError, RecursionError:
            what = "something other than one JSON document" if done.stdout.strip() else "nothing"
            raise ProgramError(f"{label} printed {what} on standard output") from None

    def _with_safe_texts(self, reply: Json) -> Json:
        safe = {key: self._make_safe(value) if key in _FREE_TEXT else value for key, value in reply.items()}
        if "members" in reply:
            safe["members"] = [self._with_safe_texts(member) for member in reply["members"]]
        if "groups" in reply:
            safe["groups"] = [
                {key: self._make_safe(value) if key in ("advice", "name") else value for key, value in group.items()}
                for group in reply["groups"]
            ]
        return safe

    def _make_safe(self, text: Any) -> Any:
        """Return a text, or each text of a list or an object, as one short line without secrets."""
        if isinstance(text, list):
            return [self._make_safe(one) for one in text]
        if isinstance(text, dict):
            return {self._make_safe(key): self._make_safe(one) for key, one in text.items()}
        return sanitize_program_message(mask(text, self._secrets))
