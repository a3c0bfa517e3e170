# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs moto's fake EC2 API in a separate process, and provides the environment that ``amazon.aws`` needs.

with ec2() as cloud:
    one = cloud.run("127.20.3.1", cluster="chat")         # an instance with this private address and these tags
    cloud.terminate(one)
    cloud.denied_regions.add("eu-west-1")
    ansible.playbook(…, **cloud.environment)
    cloud.stop()
"""

import http.client
import http.server
import ipaddress
import os
import re
import subprocess
import sys
import threading
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Generator
from contextlib import closing, contextmanager

from tests.harness.ansible.bundle import PARTS, with_bundle
from tests.harness.loopback import free_port
from tests.harness.processes import start_server
from tests.harness.waiting import wait_until

REGION = "eu-central-1"
_IMAGE = "ami-12c6146b"


_DENIED = (
    b"<Response><Errors><Error><Code>UnauthorizedOperation</Code><Message>No</Message></Error></Errors></Response>"
)


class _Gateway(http.server.ThreadingHTTPServer):
    """Forwards requests to moto, except those for the instances of a denied region, or for another host."""

    def __init__(self, upstream: str, denied_regions: set[str]) -> None:
        super().__init__(("127.0.0.1", 0), _GatewayHandler)
        self.upstream = upstream.removeprefix("http://")
        self.denied_regions = denied_regions
        self.foreign_requests: list[str] = []


class _GatewayHandler(http.server.BaseHTTPRequestHandler):
    server: _Gateway

    def do_POST(self) -> None:
        if self.path != "/":
            self.server.foreign_requests.append(self.requestline)
            self.send_error(403)
            return
        request = self.rfile.read(int(self.headers["Content-Length"]))
        status, body = 403, _DENIED
        region = self.headers["Authorization"].split("/")[2]
        if region not in self.server.denied_regions or b"Action=DescribeInstances" not in request:
            with closing(http.client.HTTPConnection(self.server.upstream, timeout=120)) as moto:
                moto.request("POST", "/", request, dict(self.headers))
                response = moto.getresponse()
                status, body = response.status, response.read()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_CONNECT = do_GET = do_PUT = do_POST  # noqa: N815

    def log_message(self, *_arguments: object) -> None:
        """Log nothing."""


class Ec2:
    def __init__(self) -> None:
        port = free_port("127.0.0.1")
        self._url = f"http://127.0.0.1:{port}"
        self._subnets: dict[str, str] = {}
        library = str(PARTS / "lib")
        self.denied_regions: set[str] = set()
        self._gateway = _Gateway(self._url, self.denied_regions)
        threading.Thread(target=self._gateway.serve_forever, daemon=True).start()
        endpoint = f"http://127.0.0.1:{self._gateway.server_port}"
        # boto can reach only the mock: the metadata service is off, and the gateway, as its proxy, refuses other hosts.
        self.environment = {
            **with_bundle(),
            **dict.fromkeys(("AWS_ENDPOINT_URL", "http_proxy", "https_proxy"), endpoint),
            **dict.fromkeys(("AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "BOTO_CONFIG"), os.devnull),
            "AWS_ACCESS_KEY_ID": "tests",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_MAX_ATTEMPTS": "1",
            "AWS_SECRET_ACCESS_KEY": "tests",
            "PYTHONPATH": library,
            "no_proxy": "127.0.0.1",
        }
        command = [sys.executable, "-m", "moto.server", "-H", "127.0.0.1", "-p", str(port)]
        environment = {"PATH": os.environ["PATH"], **self.environment}
        self._process = start_server(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    @property
    def foreign_requests(self) -> list[str]:
        """The requests for other hosts, which were refused."""
        return self._gateway.foreign_requests

    def wait_ready(self) -> None:
        wait_until(self._answers, 60, "moto's server")

    def run(self, address: str, **tags: str) -> str:
        """Launch an instance with this private address and these tags, and return its ID."""
        answer = self._do(
            "RunInstances",
            ImageId=_IMAGE,
            MinCount=1,
            MaxCount=1,
            SubnetId=self._subnet_of(address),
            PrivateIpAddress=address,
            **{"TagSpecification.1.ResourceType": "instance"},
            **{f"TagSpecification.1.Tag.{n}.Key": key for n, key in enumerate(tags, 1)},
            **{f"TagSpecification.1.Tag.{n}.Value": value for n, value in enumerate(tags.values(), 1)},
        )
        return _value("instanceId", answer)

    def terminate(self, instance: str) -> None:
        self._do("TerminateInstances", **{"InstanceId.1": instance})

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()
        self._gateway.shutdown()
        self._gateway.server_close()

    def _subnet_of(self, address: str) -> str:
        network = str(ipaddress.ip_network(f"{address}/24", strict=False))
        if network not in self._subnets:
            vpc = _value("vpcId", self._do("CreateVpc", CidrBlock=network))
            self._subnets[network] = _value("subnetId", self._do("CreateSubnet", VpcId=vpc, CidrBlock=network))
        return self._subnets[network]

    def _do(self, action: str, **parameters: object) -> str:
        """Send one EC2 query API request. moto reads the service and region from the unverified signature."""
        form = urllib.parse.urlencode({"Action": action, "Version": "2016-11-15", **parameters}).encode()
        signature = (
            f"AWS4-HMAC-SHA256 Credential=tests/20260101/{REGION}/ec2/aws4_request, SignedHeaders=host, Signature=0"
        )
        request = urllib.request.Request(self._url, form, {"Authorization": signature})
        try:
            with urllib.request.urlopen(request, timeout=120) as answer:
                return str(answer.read().decode())
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"{action}: {error.read().decode()}") from None

    def _answers(self) -> bool:
        if self._process.poll() is not None:
            raise RuntimeError("moto's server ended")
        try:
            with urllib.request.urlopen(f"{self._url}/moto-api/", timeout=5):
                return True
        except OSError:
            return False


def _value(tag: str, xml: str) -> str:
    found = re.search(f"<{tag}>([^<]+)</{tag}>", xml)
    if not found:
        raise RuntimeError(f"no {tag} in {xml}")
    return found[1]


@contextmanager
def ec2() -> Generator[Ec2]:
    cloud = Ec2()
    try:
        cloud.wait_ready()
        yield cloud
        assert cloud.foreign_requests == []
    finally:
        cloud.stop()
