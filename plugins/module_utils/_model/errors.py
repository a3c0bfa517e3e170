# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The collection's exception classes. The plugins catch them, and prefix each message with the topology's name."""

import shlex
import sys
from collections.abc import Generator, Mapping, Sequence
from contextlib import contextmanager
from importlib.util import find_spec
from typing import Any, Self

from .findings import Code, Fact, Finding


def add_topology_prefix(topology: str, problem: str) -> str:
    """Return the message of a failed task, which starts with the topology's name."""
    return f"topology {str(topology)!r}: {problem}"


class ClusterError(Exception):
    """The base class of the collection's errors. The message is meant for users and never contains a secret."""


class OptionError(ClusterError):
    """An option of the topology is invalid. Retrying will not help."""

    def __init__(self, option: str, problem: str) -> None:
        super().__init__(f"{option}: {problem}")
        self.option = option
        self.problem = problem


@contextmanager
def options_under(prefix: str) -> Generator[None]:
    """Prefix the path in each :class:`OptionError` about a source's ``strategy`` or ``config``."""
    try:
        yield
    except OptionError as error:
        if prefix and error.option.startswith(("strategy", "config")):
            raise OptionError(prefix + error.option, error.problem) from None
        raise


class MissingLibraryError(ClusterError):
    """A strategy or driver needs a Python library that is not installed. The message has the install command.

    :param requirement: the pip requirement, such as ``dnspython>=2.7``.
    """

    def __init__(self, requirement: str, traceback: str | None = None) -> None:
        python = shlex.quote(sys.executable or "python3")
        needs_uv = sys.prefix != sys.base_prefix and not find_spec("pip")  # uv makes virtual environments without pip
        installer = f"uv pip install --python {python}" if needs_uv else f"{python} -m pip install"
        command = f"{installer} {shlex.quote(requirement)}"
        super().__init__(f"the Python library {requirement} is missing. Install it with: {command}")
        self.traceback = traceback


class PermanentError(ClusterError):
    """A driver's call has failed in a way that repeating it will not fix."""


class DiscoveryError(ClusterError):
    """The discovery source could not be read. No member is ever removed after a failed discovery."""


class UnreachableError(ClusterError):
    """A member could not be queried. ``finding`` says why; its default code is that of the class.

    ``silent``: the member accepted the connection but did not respond.
    ``answers_as``: the name of a different node that answered at the member's address.
    ``is_down``: the other members cannot reach the member either.
    ``phase``: the step of connecting to the member that failed. Empty means the driver's last step.
    ``refused``: the member's host refused the connection.
    ``lacks_quorum``: the member is running, and cannot be queried because it has no quorum.
    ``has_other_application``: a node that ``driver_config.other_applications`` matches runs at the address instead.
    ``facts_if_odd``: the finding's further facts if other nodes of the same source respond.
    """

    default_code = Code.BAD_REPLY
    is_down = False
    phase = ""
    refused = False
    lacks_quorum = False
    has_other_application = False
    facts_if_odd: Mapping[str, Fact] = frozendict()

    def __init__(
        self,
        cause: str = "",
        *,
        code: Code | None = None,
        evidence: str = "",
        remedy: str = "",
        silent: bool = False,
        answers_as: str | None = None,
        is_down: bool | None = None,
    ) -> None:
        super().__init__()
        self.finding = Finding(cause, code or self.default_code, remedy, (evidence,) if evidence else ())
        self.silent = silent
        self.answers_as = answers_as
        if is_down is not None:
            self.is_down = is_down

    @classmethod
    def at(cls, evidence: str, template: str, /, **values: Any) -> Self:
        """Create the error that a template describes. ``evidence`` is usually the address."""
        error = cls()
        error.finding = Finding.from_template(template, evidence=(evidence,), **values)
        return error

    def explain(self, template: str, **facts: Any) -> None:
        """Replace the finding with a more exact one for the same evidence."""
        self.finding = Finding.from_template(template, evidence=self.finding.evidence, **facts)

    def __str__(self) -> str:
        return self.finding.reason

    @property
    def reason(self) -> str:
        return self.finding.reason


class PortForwardError(UnreachableError):
    """A port-forward failed before it reached the pod, because of the credentials, the API server or a proxy."""

    default_code = Code.PORT_FORWARD_FAILED
    phase = "port-forward"


class ErrorWithModuleResult(ClusterError):
    """An error that carries the ``result`` and ``warnings`` which the failing module should still return."""

    def __init__(self, problem: str, result: Mapping[str, Any], warnings: Sequence[str] = ()) -> None:
        super().__init__(problem)
        self.result = result
        self.warnings = warnings


class RoundAborted(ClusterError):
    """An internal error that ends the current reconcile round. Plugins receive it as a :class:`RoundError`."""


class RoundError(ErrorWithModuleResult):
    """A reconcile round was aborted or interrupted."""


class RunInterrupted(RoundError):
    """A signal has ended a single run, or the first run of a loop."""
