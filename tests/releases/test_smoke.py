# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Smoke tests: each server starts and reports the version of the package under test."""

import subprocess
from pathlib import Path

from tests.harness.erlang.beam import beams, is_whole
from tests.harness.erlang.clusters import heal
from tests.harness.etcd import etcds
from tests.releases.root_folder import upstream


def installed(package: str) -> str:
    """Return the upstream version of an installed Debian package."""
    command = ["dpkg", "--status", package]
    lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    (version,) = (line.removeprefix("Version: ") for line in lines if line.startswith("Version: "))
    return upstream(version)


def test_otp_version_matches_its_package_and_nodes_connect() -> None:
    with beams(2) as nodes:
        release = nodes[0].eval("{text, erlang:system_info(otp_release)}")
        assert installed("erlang-base").split(".")[0] == release
        assert heal(nodes)["converged"]


def test_etcd_version_matches_its_package() -> None:
    with etcds(1) as (member,):
        assert member.call("maintenance/status")["version"] == installed("etcd-server")


def test_elixir_version_matches_its_package_and_nodes_connect() -> None:
    assert _elixir_version() == installed("elixir")
    libraries = subprocess.run(["dpkg", "-L", "elixir"], check=True, capture_output=True, text=True).stdout
    (application,) = (line for line in libraries.splitlines() if line.endswith("/elixir/ebin/elixir.app"))
    # Elixir switches stdin to binaries, but the harness's control loop reads lists.
    start = "begin {ok, _} = application:ensure_all_started(elixir), io:setopts([{binary, false}]) end"
    with beams(3, crypto=True, arguments=["-pa", str(Path(application).parent)]) as nodes:
        assert all(node.eval(start) == "ok" for node in nodes)
        assert all(node.eval("'Elixir.Enum':sum([1, 2])") == "3" for node in nodes)
        assert heal(nodes)["converged"]
        assert is_whole(nodes)


def _elixir_version() -> str:
    output = subprocess.run(["elixir", "--version"], check=True, capture_output=True, text=True).stdout
    (line,) = (line for line in output.splitlines() if line.startswith("Elixir "))
    return line.split()[1]
