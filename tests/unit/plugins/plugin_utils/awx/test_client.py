# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads lists of several pages from the AWX double."""

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.awx.client import AwxClient, RequestError


@pytest.mark.timeout(60)
def test_list_fails_if_a_proxy_always_returns_the_first_page(site, monkeypatch):
    for name in "ab":
        site.add_template(name)
    client = AwxClient(site.options.login)
    assert len(client.all("job_templates", page_size=1)) == 3
    first = client.get("job_templates", page_size=1)
    monkeypatch.setattr(client, "_read_json", lambda _address: first)
    with pytest.raises(RequestError, match="job_templates repeats a page"):
        client.all("job_templates", page_size=1)
