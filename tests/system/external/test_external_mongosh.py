# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that the program ``mongodb`` prints, pasted into ``mongosh`` on a replica set with TLS and a login."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from pymongo import WriteConcern

from tests.harness.certificates import CertificateAuthority
from tests.harness.etcd_runs import warnings
from tests.harness.mongodb import KEY, Mongod, heal, initiate, mongods, wait_until_missed
from tests.harness.paths import ROOT
from tests.harness.processes import output_of
from tests.harness.waiting import scaled, wait_until

pytestmark = [pytest.mark.long, pytest.mark.isolated]  # mongosh looks for updates on the internet

MONGOSH = "mongosh@2.12.0"
PASSWORD = "a-password-of-the-tests"


@pytest.fixture(autouse=True)
def _programs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Put mongod from conda-forge on the PATH, and mongosh from npm, because conda-forge does not have it."""
    with_conda = str(ROOT / "scripts" / "with-conda")
    command = [with_conda, "mongodb=8.0", with_conda, "nodejs=22", "printenv", "PATH"]
    place = ROOT / ".build" / MONGOSH
    programs = place / "node_modules" / ".bin"
    monkeypatch.setenv("PATH", f"{programs}:{subprocess.check_output(command, text=True).strip()}")
    if not (programs / "mongosh").exists():
        subprocess.run(["npm", "install", "--ignore-scripts", "--no-audit", "--prefix", place, MONGOSH], check=True)


@pytest.mark.timeout(scaled(600))  # the first run also installs the programs
def test_printed_commands_work_with_tls_and_a_login(tmp_path: Path) -> None:
    authority = CertificateAuthority(tmp_path)
    files = {"tlsCAFile": str(authority.certificate), "tlsCertificateKeyFile": str(authority.issue("controller"))}
    config = {
        "options": {"client": {"username": "selfheal", "tls": True, **files}},
        "secrets": {"password": PASSWORD, "key": KEY},
        "timeout": 15,
    }

    def paste(server: Mongod, words: str) -> None:
        """Run the printed command that has these words in an administrator's session."""
        text = warnings(heal(servers, check=True, **config))
        commands = {one for one in re.findall("`(.*?)`", text) if words in one}
        assert len(commands) == 1, text
        session = ["mongosh", f"{server.host}/admin", "--tls", *(f"--{key}={path}" for key, path in files.items())]
        command = [*session, "--username", "admin", "--eval", *commands]
        environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
        output_of(command, env=environment, input=f"{PASSWORD}\n", timeout=120)

    def write() -> None:
        with primary.client() as client:
            client.shop.get_collection("numbers", write_concern=WriteConcern("majority", 30_000)).insert_one({})

    with mongods(tmp_path, 3, with_key=True, tls=authority) as servers:
        primary, secondary, arbiter = servers
        initiate(servers, db3={"arbiterOnly": True})
        for user, roles in (("admin", ["root"]), ("selfheal", ["clusterManager", "clusterMonitor"])):
            primary.command("createUser", user, pwd=PASSWORD, roles=roles, writeConcern={"w": 2})

        for server in (primary, secondary):
            server.command("fsync", lock=True)
            paste(server, "fsyncUnlock")
            write()

        primary.command("setUserWriteBlockMode", **{"global": True})
        paste(primary, "setUserWriteBlockMode")
        assert "refuses the writes" not in warnings(heal(servers, check=True, **config))

        secondary.kill()
        wait_until_missed([primary])
        paste(primary, "rs.remove")
        assert primary.votes().keys() == {primary.host, arbiter.host}
        write()


def test_printed_command_renames_a_primary_that_is_stored_under_its_pods_address(tmp_path: Path) -> None:
    with mongods(tmp_path, 3, as_pods=True) as servers:
        for one in servers:
            one.hosts_file.write_text("".join(f"{server.address} {server.name}.db\n" for server in servers))
            one.node |= {"name": f"{one.name}.db", "attributes": {"pod_name": one.name}}
        initiate(servers, db2={"host": "db2.db:27017"}, db3={"host": "db3.db:27017"})
        (command,) = set(re.findall("`(.*?)`", warnings(heal(servers, check=True))))
        environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)}
        output_of(["mongosh", servers[0].host, "--eval", command], env=environment, timeout=120)
        wait_until(lambda: heal(servers)["verdict"] == "whole", 60, "the set to be whole")
        assert servers[0].votes() == {f"{one.name}.db:27017": 1 for one in servers}
