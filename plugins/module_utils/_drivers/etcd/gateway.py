# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client for the JSON gateway (``POST /v3/…``) and the metrics of one etcd member, with authentication."""

import contextlib
import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._io.text import truncate_to_one_line
from ..._io.tls import TlsSettings
from ..._model.errors import ClusterError, UnreachableError
from ..._model.findings import Code
from ..common.polling import poll_until
from .connection import Connection, NoReplyError
from .replies import Status, parse_status

UNAVAILABLE, NOT_FOUND = 14, 5
"""gRPC status codes."""
FOR_LEARNER = "not supported for learner"
_NO_USER = "user name is empty"
_NEEDS_TOKEN = (_NO_USER, "invalid auth token", "revision of auth store is old")
"""etcd's errors for a missing token, an expired token, and a token from before a change of users or roles."""
_WRONG_PASSWORD = "authentication failed"  # noqa: S105 - part of an error message
_AUTH_IS_OFF = "authentication is not enabled"
_NEW_LEADER = "leader changed"
"""etcd's error for a request that was under way during an election."""
_MAX_QUOTED = 200
_POLL = 0.02
_REPLICATION = 2.0
"""Seconds for a login to be replicated to a learner."""
_ADVICE = {
    "CommonName of client": (
        Code.LOGIN_FAILED,
        "With authentication on, the gateway refuses client certificates that have a common name. Set "
        "driver_config.tls.client_cert to a certificate without one, and set driver_config.username and password",
    ),
    "DNS rebinding": (Code.REQUEST_REFUSED, "Add this host to etcd's --host-whitelist, or use TLS"),
    "404 page not found": (
        Code.WRONG_PROTOCOL,
        "If this is etcd's client port, the gateway is off: set enable-grpc-gateway to true. etcd 3.4 turns it "
        "off by default if it is started with --config-file. If this is a grpc-proxy, list the members instead",
    ),
    "HTTP request to an HTTPS server": (Code.TLS_FAILED, "Set driver_config.tls"),
}
"""A map from part of a plain-text error of etcd's HTTP server to the code and the remedy of the finding."""


class EtcdRefusedError(ClusterError):
    """etcd replied with an error. ``code``: its gRPC status code."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


class LoginRefusedError(EtcdRefusedError):
    """etcd rejected the user name or the password, or demands them."""


class NoQuorumError(NoReplyError):
    """A login failed because the etcd member is running but cannot reach a quorum."""

    default_code = Code.NO_MEMBER_LIST
    lacks_quorum = True


@dataclass(frozen=True)
class AccessSettings:
    """The TLS settings and the credentials for all members.

    ``voters``: the clients of the voting members at which a login succeeded. Learners refuse logins, so requests to a
        learner use a token from one of these members.
    """

    tls: TlsSettings | None = None
    username: str | None = None
    password: str | None = field(default=None, repr=False)
    voters: list[Gateway] = field(default_factory=list)


class Gateway:
    """The client for one member's JSON gateway. It makes one request at a time, and logs in when etcd demands a token.

    :param names: further host names to accept in the member's certificate, besides ``host``.
    """

    def __init__(self, host: str, port: int, access: AccessSettings, names: Sequence[str] = ()) -> None:
        self.host = host
        self.port = port
        self._access = access
        self._connection = Connection(host, port, access.tls, names)
        self._token: str | None = None  # empty if authentication is off

    @property
    def peer_ip(self) -> str:
        return self._connection.peer_ip

    def copy_with_new_connection(self, port: int | None = None) -> Gateway:
        """Return a second client for the same member, with its own connection. The caller must close it."""
        return Gateway(self.host, port or self.port, self._access, self._connection.names)

    async def call(self, what: str, seconds: float, **content: Any) -> Mapping[str, Any]:
        """Send a request to ``/v3/<what>``, and return the reply.

        :raises UnreachableError: there was no valid reply.
        :raises EtcdRefusedError: etcd replied with an error.
        """
        try:
            return await self._post_json(what, seconds, content)
        except EtcdRefusedError as refused:
            if not self._access.username and _NO_USER in str(refused):
                advice = "etcd has authentication enabled, so set driver_config.username and password"
                raise LoginRefusedError(refused.code, f"{refused}: {advice}") from None
            if not self._access.username or not any(text in str(refused) for text in _NEEDS_TOKEN):
                raise
        self._token = None
        await self.log_in(seconds)
        return await self._post_json(what, seconds, content)

    async def read_status(self, seconds: float) -> Status:
        """Return the member's status.

        :raises ValueError: the reply is malformed.
        """
        return parse_status(await self.call("maintenance/status", seconds))

    async def read_metrics(self, seconds: float) -> str | None:
        """Return the member's metrics in the Prometheus text format, or None if the port serves no etcd metrics."""
        _status, body = await self._connection.request("/metrics", None, {}, seconds)
        return body.decode("utf-8", "replace") if b"\netcd_server_" in body else None

    async def read_variables(self, seconds: float) -> bytes:
        """Return the reply to ``/debug/vars``, which has the member's command line."""
        _status, body = await self._connection.request("/debug/vars", None, {}, seconds)
        return body

    async def read_lines(self, what: str, seconds: float, take: Callable[[bytes], None]) -> None:
        """Pass each line of a streamed reply to the callback ``take``, in a worker thread.

        :raises UnreachableError: the reply was interrupted, or took longer than ``seconds``.
        """
        await self.log_in(seconds)
        await self._connection.post_and_stream_lines(f"/v3/{what}", self._headers, seconds, take)

    async def log_in(self, seconds: float) -> None:
        """Log in to get an authentication token, unless there is a token already or no user name is configured."""
        if not self._access.username or self._token is not None:
            return
        try:
            self._token = await self._authenticate(seconds)
        except EtcdRefusedError as refused:
            if FOR_LEARNER not in str(refused):
                raise
            await self._log_in_at_voter(seconds)
        else:
            if self not in self._access.voters:
                self._access.voters.append(self)

    def close(self) -> None:
        self._connection.close()

    async def _authenticate(self, seconds: float, may_retry: bool = True) -> str:
        """Return a new token, or an empty string if authentication is off."""
        credentials = {"name": self._access.username, "password": self._access.password}
        try:
            return str((await self._post_json("auth/authenticate", seconds, credentials)).get("token", ""))
        except EtcdRefusedError as refused:
            if _AUTH_IS_OFF in str(refused):
                return ""
            if may_retry and _NEW_LEADER in str(refused):
                return await self._authenticate(seconds, may_retry=False)
            if _WRONG_PASSWORD in str(refused):
                raise LoginRefusedError(refused.code, str(refused)) from None
            if refused.code != UNAVAILABLE or FOR_LEARNER in str(refused):
                raise
        except NoReplyError as error:
            if not error.silent:
                raise
        raise NoQuorumError(
            "the login failed, because the member is running but cannot reach a quorum",
            remedy="bring back enough voters",
        )

    async def _log_in_at_voter(self, seconds: float) -> None:
        """Log in at a voter to get a token for a learner. A learner refuses logins, but accepts the voters' tokens."""
        voters = self._access.voters

        async def has_any_voter_logged_in() -> bool:
            return bool(voters)

        async def learner_accepts_token() -> bool:
            try:
                await self._post_json("maintenance/status", seconds, {})
            except EtcdRefusedError:
                return False
            return True

        await poll_until(has_any_voter_logged_in, seconds, _POLL)  # the members are read concurrently
        for known in reversed(tuple(voters)):
            with contextlib.closing(known.copy_with_new_connection()) as voter:
                try:
                    self._token = await voter._authenticate(seconds)
                except UnreachableError, EtcdRefusedError:
                    voters[:] = [one for one in voters if one is not known]
                    continue
            # The learner accepts the token once it has applied the login, unless the voter is in another cluster.
            if await poll_until(learner_accepts_token, min(seconds, _REPLICATION), _POLL):
                return
        self._token = None
        raise NoReplyError(
            "the login failed: the member is a learner, which refuses logins, and no discovered voter issued a token "
            "that it accepts",
            code=Code.LOGIN_FAILED,
        )

    @property
    def _headers(self) -> dict[str, str]:
        # Without Accept, etcd takes the common name of its own certificate for the user, and demands no token.
        accept = {"Accept": "application/json"} if self._access.username else {}
        return {**accept, "Authorization": self._token} if self._token else accept

    async def _post_json(self, what: str, seconds: float, content: Mapping[str, Any]) -> Mapping[str, Any]:
        status, body = await self._connection.request(
            f"/v3/{what}", json.dumps(content).encode(), self._headers, seconds
        )
        try:
            reply = json.loads(body)
        except ValueError, RecursionError:
            reply = None
        if not isinstance(reply, dict):
            raise self._build_non_json_error(status, body)
        if status != 200:
            code = reply.get("code")
            text = truncate_to_one_line(str(reply.get("message") or reply.get("error") or f"HTTP {status}"))
            raise EtcdRefusedError(code if isinstance(code, int) else 0, text)
        return reply

    def _build_non_json_error(self, status: int, body: bytes) -> NoReplyError:
        """Build the error for a reply that is not JSON.

        The reply is quoted only if it is a known etcd error. A server other than etcd might echo the request, including
        the password.
        """
        text = " ".join(body[:4096].decode("utf-8", "replace").split())
        for part, (code, remedy) in _ADVICE.items():
            if part in text:
                quoted = truncate_to_one_line(text)[:_MAX_QUOTED]
                evidence = f"the JSON gateway at {self} cannot be used (HTTP {status}: {quoted})"
                return NoReplyError(evidence=evidence, code=code, remedy=remedy)
        return NoReplyError(
            evidence=f"{self} is not etcd's JSON gateway (HTTP {status})",
            code=Code.WRONG_PROTOCOL,
            remedy="check the node's port and driver_config.client_port",
        )

    def __str__(self) -> str:
        return str(self._connection)
