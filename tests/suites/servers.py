# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The servers that suites name in ``table.py``, and the main tests that ``make releases`` repeats for each."""

from dataclasses import dataclass, field

_MESH_TESTS = (
    "tests/system/erlang/test_converge_erlang.py",
    "tests/system/erlang/test_converge_tls.py",
    "tests/system/erlang/test_erlang_no_auto_connect.py",
    "tests/system/erlang/test_erlang_busy_global.py",
    "tests/system/erlang/test_fence.py",
    "tests/faults/test_members.py",
)
_SMOKE = "tests/releases/test_smoke.py::test_"


@dataclass(frozen=True)
class Software:
    """A server and its tests.

    :param packages: the Debian packages. The first determines the version, and is also the name on conda-forge.
    :param programs: the programs that the tests start. Each must come from the version under test.
    :param tests: pytest node IDs or files.
    :param environment: extra environment variables for the tests.
    :param default: the release series that ``make setup`` installs on Debian 12, for the docs.
    """

    name: str
    packages: tuple[str, ...]
    programs: tuple[str, ...]
    tests: tuple[str, ...] = ()
    environment: dict[str, str] = field(default_factory=dict)
    default: str = ""


_DNS_TESTS = ("tests/system/strategies/test_dns.py", "tests/system/strategies/test_dns_srv.py")
SOFTWARE = {
    software.name: software
    for software in (
        Software(
            "Erlang/OTP",
            ("erlang-base", "erlang-ssl"),
            ("erl", "epmd"),
            (f"{_SMOKE}otp_version_matches_its_package_and_nodes_connect", *_MESH_TESTS),
            default="25",
        ),
        Software(
            "RabbitMQ",
            ("rabbitmq-server",),
            ("erl", "rabbitmqctl"),
            (
                "tests/system/rabbitmq/test_rabbitmq.py",
                "tests/system/rabbitmq/test_rabbitmq_doubt.py",
                "tests/system/rabbitmq/test_rabbitmq_disks.py",
                "tests/system/rabbitmq/test_rabbitmq_hand_on.py",
                "tests/system/rabbitmq/test_rabbitmq_deployments.py",
                "tests/system/erlang/test_member_tables.py",
            ),
            default="3.10",
        ),
        Software(
            "ejabberd",
            ("ejabberd",),
            ("erl", "ejabberdctl"),
            ("tests/system/erlang/test_ejabberd.py",),
            default="23.01",
        ),
        Software(
            "Serf",
            ("serf",),
            ("serf",),
            ("tests/system/exec/test_exec_serf.py",),
            default="0.9",
        ),
        Software("Knot", ("knot",), ("knotd",), _DNS_TESTS, default="3.2"),
        Software("BIND", ("bind9",), ("named",), _DNS_TESTS, {"TEST_NAMESERVER": "named"}),
        Software(
            "etcd",
            ("etcd-server",),
            ("etcd",),
            (
                f"{_SMOKE}etcd_version_matches_its_package",
                *(
                    f"tests/system/etcd/test_etcd{suffix}.py"
                    for suffix in ("", "_access", "_members", "_progress", "_runs")
                ),
            ),
            default="3.4",
        ),
        *(
            Software(
                name,
                (program,),
                (program,),
                (
                    *(
                        f"tests/system/redis_cluster/test_redis_cluster{suffix}.py"
                        for suffix in ("", "_access", "_migration", "_repair", "_replicas")
                    ),
                    "tests/faults/test_redis_cluster.py",
                ),
                default=default,
            )
            for name, program, default in (("Redis", "redis-server", "7.0"), ("Valkey", "valkey-server", ""))
        ),
        Software(
            "Elixir",
            ("elixir",),
            ("elixir",),
            (f"{_SMOKE}elixir_version_matches_its_package_and_nodes_connect",),
            default="1.14",
        ),
        Software("CouchDB", ("couchdb",), ("couchdb",)),
        Software("MongoDB", ("mongodb",), ("mongod",)),
        Software("Kubernetes", ("kubernetes-server",), ("kube-apiserver",)),
        Software("kubectl", ("kubernetes-client",), ("kubectl",)),
    )
}


def belongs(version: str, series: str) -> bool:
    """Return True if a version is in a series: 4.0.5 is in 4.0, but 4.01 is not."""
    return (version + ".").startswith(series + ".") or version.startswith((series + "~", series + "rc"))
