# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests of state in the Kubernetes API. They need a real API server: the one in TEST_KUBECONFIG, or their own."""

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.kubernetes.double import any_kube_api
from tests.harness.kubernetes.relay import relay_to
from tests.harness.time_limits import longer_time_limits  # noqa: F401


@pytest.fixture
def api(real_api):
    with any_kube_api() as cluster:
        yield cluster


@pytest.fixture
def relay(api, monkeypatch):
    with relay_to(api) as running:
        monkeypatch.setenv("K8S_AUTH_HOST", running.url)
        yield running


@pytest.fixture
def memory(api, relay):
    return f"kubernetes://{api.namespace}"


@pytest.fixture
def controller(relay, tmp_path_factory):
    """Return a function that makes a controller with a new home directory, as each job has."""
    return lambda: Ansible(tmp_path_factory.mktemp("home"), K8S_AUTH_HOST=relay.url)
