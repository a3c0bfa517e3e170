# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The strategy ``inventory`` with hosts files that the real ``ansible-inventory`` misreads."""

from pathlib import Path

import pytest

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


def test_hosts_files_with_a_byte_order_mark_are_read_with_the_variables_beside_them() -> None:
    Path("site/group_vars").mkdir(parents=True)
    Path("site/group_vars/all.yml").write_text("ansible_host: 127.0.0.3\n")
    Path("site/hosts").write_bytes(f"[{GROUP}]\r\ntwo\r\n".encode("utf-16"))
    Path("hosts.ini").write_bytes(f"[{GROUP}]\none\n".encode("utf-8-sig"))
    Path("host_vars").mkdir()
    Path("host_vars/one.yml").write_text("ansible_host: 127.0.0.2\n")
    found = discovered({}, "hosts.ini", "site", hosts=GROUP)
    assert (found.status, found.names) == ("complete", {"127.0.0.2", "127.0.0.3"})


def test_mistake_in_a_file_with_a_byte_order_mark_is_reported_with_the_users_path() -> None:
    found = discovered({"hosts.yml": f"\ufeff{HOSTS}  two:\n"})
    assert found.status == "partial"
    assert found.reasons[0].startswith(f"{Path.cwd()}/hosts.yml, line 6")


@pytest.mark.parametrize("end", [b"y", f"\n[{GROUP}]\n127.0.0.3\n".encode().rjust(64)], ids=["cut off", "appended"])
def test_damaged_utf16_file_is_not_read_as_a_shorter_list(end: bytes) -> None:
    Path("hosts.ini").write_bytes(f"[{GROUP}]\n127.0.0.2\n[other]\nx".encode("utf-16") + end)
    found = discovered({}, "hosts.ini", hosts=GROUP)
    assert found.status == "failed"
    assert "Save it as UTF-8" in found.reasons[0]
