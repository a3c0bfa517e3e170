# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The strategy ``inventory`` with hosts files that the real ``ansible-inventory`` misreads."""

from pathlib import Path

import pytest

from tests.harness.messages import mentions
from tests.harness.sources.inventory import GROUP
from tests.system.strategies.test_inventory_strategy import HOSTS, SECRET, discovered, encrypted, private_ansible

__all__ = ["private_ansible"]

pytestmark = pytest.mark.long


def test_host_that_is_indented_wrongly_is_reported_with_its_line_even_if_ansible_is_silent() -> None:
    Path("password").write_text("vault-password")
    files = {
        "outdented.yml": f"{HOSTS}  two:\n",
        "warned.yml": f"{HOSTS}  two:\n    password: {SECRET}\n",
        "nested.yml": encrypted(f"{HOSTS}      two:\n        ansible_host: 127.0.0.3\n"),
    }
    found = discovered(files, vault_ids=["password"])
    assert (found.status, found.names) == ("partial", {"127.0.0.2"})
    assert [Path(reason.partition(":")[0]).name for reason in found.reasons] == [f"{name}, line 6" for name in files]


@pytest.mark.parametrize(("first_line", "status"), [(f"[{GROUP}]", "failed"), ("# hosts", "partial")])
def test_byte_order_mark_in_an_ini_file_is_named_as_the_cause(first_line: str, status: str) -> None:
    found = discovered({"hosts.ini": f"\ufeff{first_line}\n127.0.0.2 password={SECRET}\n"})
    assert found.status == status
    assert mentions(found.reasons[0], "hosts.ini starts with a byte order mark", "UTF-8 without a BOM")


def test_byte_order_mark_that_hides_no_host_is_accepted() -> None:
    found = discovered({"hosts.ini": f"\ufeff# hosts\n[{GROUP}]\n127.0.0.2\n"}, hosts=GROUP)
    assert (found.status, found.names) == ("complete", {"127.0.0.2"})
