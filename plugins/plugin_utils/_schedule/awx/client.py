# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from the API of AWX. The modules of ``awx.awx`` make the changes."""

import json
import re
import ssl
from dataclasses import dataclass, field
from functools import cached_property
from http.client import HTTPException
from typing import Any, cast
from urllib.error import HTTPError
from urllib.parse import quote, urlencode

from ansible.module_utils.urls import ConnectionError as UrlError
from ansible.module_utils.urls import Request, make_context

from ..._inventory.source_options import PluginError

type AwxObject = dict[str, Any]

DEFAULT_ROOT = "/api/"
PAGE_SIZE = 200
"""The largest page that AWX returns."""
ACTIVE = "new,pending,waiting,running"
"""The statuses of a job that has not ended."""
_TIMEOUT = 60


class RequestError(PluginError):
    """A request failed. ``status`` is the HTTP status, or 0 without one."""

    def __init__(self, text: str, status: int = 0) -> None:
        super().__init__(text)
        self.status = status


@dataclass(frozen=True)
class Login:
    """The address of AWX, and a token or else a user name and a password."""

    host: str
    token: str = field(default="", repr=False)
    username: str = ""
    password: str = field(default="", repr=False)
    validate_certs: bool = True

    @property
    def server(self) -> str:
        return (self.host if re.match("https?://", self.host) else f"https://{self.host}").rstrip("/")


class AwxClient:
    """Sends GET requests. A path is relative to the API's version, and has no final slash.

    Its methods raise ``RequestError``, unless they say otherwise.
    """

    def __init__(self, login: Login, root: str = DEFAULT_ROOT) -> None:
        self._login = login
        self.root = root

    @property
    def url(self) -> str:
        return f"{self._login.server}{self.root}v2/"

    def find_root(self) -> None:
        """Set ``root``. The gateway of Red Hat's platform lists several APIs, and the controller's is one of them."""
        apis = self._read_json(f"{self._login.server}{DEFAULT_ROOT}").get("apis") or {}
        found = re.search("/api/[a-z/]*/$", apis.get("controller", ""))
        self.root = found[0] if found else DEFAULT_ROOT

    def get(self, path: str, **query: object) -> AwxObject:
        return self._read_json(self._address(path, query))

    def first(self, path: str, **query: object) -> AwxObject:
        """Return the first object of a list, or an empty dictionary."""
        return next(iter(self.get(path, **query)["results"]), {})

    def all(self, path: str, **query: object) -> list[AwxObject]:
        """Return the objects of all pages of a list."""
        page = self.get(path, **query)
        objects, followed = list(page["results"]), set()
        while page["next"]:
            if page["next"] in followed:
                raise RequestError(f"the list {path} repeats a page; check that no proxy drops the query of a URL")
            followed.add(page["next"])
            page = self._read_json(f"{self._address(path, {})}?{page['next'].partition('?')[2]}")
            objects += page["results"]
        return objects

    def read_output(self, path: str) -> str:
        """Return the output of a job or an update, or nothing if it cannot be read."""
        try:
            text = self._read(self._address(f"{path}/stdout", {"format": "txt"}))
        except RequestError:
            return ""
        return text.replace("\\\\", "\\")  # AWX doubles every backslash

    @cached_property
    def _tls(self) -> ssl.SSLContext:
        """The TLS settings of all requests. Loading the CA certificates takes longer than a request."""
        return cast(ssl.SSLContext, make_context(validate_certs=self._login.validate_certs))

    def _address(self, path: str, query: dict[str, object]) -> str:
        return f"{self.url}{path}/" + (f"?{urlencode(query, quote_via=quote, safe=',')}" if query else "")

    def _read_json(self, address: str) -> AwxObject:
        try:
            answer = json.loads(self._read(address))
        except ValueError:
            answer = None
        if not isinstance(answer, dict):
            raise RequestError("the response is not from the API of AWX")
        return answer

    def _read(self, address: str) -> str:
        login = self._login
        credentials: dict[str, Any] = (
            {"headers": {"Authorization": f"Bearer {login.token}"}}
            if login.token
            else {"url_username": login.username, "url_password": login.password, "force_basic_auth": True}
        )
        try:
            with Request(timeout=_TIMEOUT, context=self._tls, **credentials).get(address) as response:
                return str(response.read().decode(errors="replace"))
        except HTTPError as error:
            error.close()
            raise RequestError(str(error), error.code) from None
        except (OSError, HTTPException, UrlError) as error:
            raise RequestError(str(error)) from None
        except ValueError:  # the text may show the token
            raise RequestError("the address or the token has a character that is not allowed") from None
