# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The driver ``erlang`` compares the member list of real CouchDB servers with the source."""

import base64
import json
import os
import shutil
import signal
import subprocess
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.erlang.beam import NO_BUSY_WAITING, start_nodes
from tests.harness.erlang.clusters import run_once, topology
from tests.harness.loopback import free_port
from tests.harness.waiting import wait_until

SETTINGS = """\
[couchdb]
database_dir = {data}
view_index_dir = {data}
[smoosh]
state_dir = {data}
[chttpd]
bind_address = {address}
port = {port}
[admins]
admin = secret
"""


class CouchDb:
    def __init__(self, address, port, home):
        self.name, self.port, self._http = f"couchdb@{address}", port, (address, free_port(address))
        program, data = Path(shutil.which("couchdb")).resolve(), home / address
        data.mkdir()
        (data / "local.ini").write_text(SETTINGS.format(data=data, address=address, port=self._http[1]))
        (data / "vm.args").write_text(
            f"-name {self.name} -noinput +S 1:1 {' '.join(NO_BUSY_WAITING)} -start_epmd false -erl_epmd_port {port} "
            f"-kernel inet_dist_use_interface {{{address.replace('.', ',')}}} prevent_overlapping_partitions false"
        )
        environment = {
            "HOME": str(home),
            "COUCHDB_ARGS_FILE": str(data / "vm.args"),
            "COUCHDB_INI_FILES": f"{program.parents[1]}/etc/default.ini {data}/local.ini",
        }
        self._process = subprocess.Popen([program], env={**os.environ, **environment}, start_new_session=True)

    def send(self, method, path, body=None):
        with closing(HTTPConnection(*self._http, timeout=60)) as connection:
            connection.request(method, path, body, {"Authorization": b"Basic " + base64.b64encode(b"admin:secret")})
            return json.load(connection.getresponse())

    def wait_ready(self):
        def is_up():
            try:
                return self.send("GET", "/_up").get("status") == "ok"
            except OSError:
                return False

        wait_until(is_up, 120, "CouchDB")

    def kill(self):
        if self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait()


def run(servers, **options):
    policy = {"scope": ["couchdb@*"], **options.pop("policy", {})}
    return run_once(topology([one.name for one in servers], servers[0].port, policy, **options))


def may_stop(servers, **policy):
    wanted = topology([one.name for one in servers], servers[0].port, {"scope": ["couchdb@*"], **policy})
    return inspect_cluster(wanted).values["ok_to_stop"][servers[0].name]


def faults(result):
    return [one["message"] for one in result["findings"] if one["code"] == "cluster_fault"]


def wait_whole(servers):
    wait_until(lambda: run(servers)["verdict"] == "whole", 120, "the verdict whole")
    assert run(servers)["warnings"] == []


def test_member_list_that_differs_from_the_source_is_reported_until_the_advice_is_followed():
    with start_nodes("couchdb", 3, CouchDb) as servers:
        new, *members = servers
        first, entry = members[0], f"/_node/_local/_nodes/{new.name}"
        wait_whole([first])
        assert first.send("PUT", f"/_node/_local/_nodes/{members[1].name}", "{}")["ok"]
        wait_whole(members)
        assert first.send("PUT", "/orders?n=2")["ok"]
        assert first.send("PUT", "/orders/one", '{"total": 7}')["ok"]

        result = run(servers)
        assert (result["changed"], result["verdict"]) == (True, "not_whole")
        (fault,) = faults(result)
        assert f"lacks {new.name}" in fault
        assert "PUT /_node/_local/_nodes/NODE" in fault
        assert new.send("GET", "/orders/one")["error"] == "not_found"
        assert run(servers, driver_config={"mesh_only": True})["verdict"] == "whole"

        assert "GET /_all_dbs" in fault
        assert (new.send("GET", "/_all_dbs"), first.send("GET", "/_all_dbs")) == ([], ["orders"])
        revision = first.send("PUT", entry, "{}")["rev"]
        wait_whole(servers)
        wait_until(lambda: new.send("GET", "/orders/one").get("total") == 7, 120, "the database on the new server")

        (reason,) = may_stop(servers)["reasons"]
        assert (reason["reason"], "lasting volume" in reason["detail"]) == ("last_copy", True)
        assert may_stop(servers, **json.loads(reason["detail"].split("'")[-2])["converge_policy_override"])["ok"]

        result = run(members)
        assert (result["changed"], [one["reason"] for one in result["refused"]]) == (False, ["other_membership"])

        new.kill()
        assert faults(run(servers)) == []  # it is only down
        assert faults(run(members, policy={"protect": [new.name]})) == []
        (fault,) = faults(run(members))
        assert f"has {new.name}" in fault
        assert "DELETE /_node/_local/_nodes/NODE?rev=" in fault
        assert first.send("DELETE", f"{entry}?rev={revision}")["ok"]
        wait_whole(members)
        assert first.send("GET", "/orders/one")["total"] == 7
