# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixture that the tests of the Kubernetes strategy share."""

from collections.abc import Iterator

import pytest

from tests.harness.kubernetes.double import KubeDouble, kube_api


@pytest.fixture
def api() -> Iterator[KubeDouble]:
    with kube_api() as api:
        yield api
