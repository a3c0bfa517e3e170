# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which releases are tried, and what with: those of the tests that are about the software.

A suite is named, and so is the series that it has. The version is found; one of another series is tried as well, and
the series that was named is then told as not tried.
"""

from __future__ import annotations

from dataclasses import dataclass, field

_MESH = (
    "tests/system/test_converge_erlang.py",
    "tests/system/test_converge_tls.py",
    "tests/system/test_erlang_by_hand.py",
    "tests/system/test_erlang_slow.py",
    "tests/system/test_fence.py",
    "tests/faults/test_members.py",
)
_ANSWERS = "tests/releases/test_answers.py::test_"


@dataclass(frozen=True)
class Software:
    """What is tried of it.

    :param packages: the first one says the version.
    :param programs: what the tests start; each has to come from the release.
    :param tests: as pytest takes them.
    :param environment: what the tests are told besides.
    """

    name: str
    packages: tuple[str, ...]
    programs: tuple[str, ...]
    story: str
    tests: tuple[str, ...]
    environment: dict[str, str] = field(default_factory=dict)


_DNS = ("tests/system/test_dns.py", "tests/system/test_dns_srv.py")
_STARTS = "installs, starts and answers"
SOFTWARE = {
    software.name: software
    for software in (
        Software(
            "Erlang/OTP",
            ("erlang-base", "erlang-ssl"),
            ("erl", "epmd"),
            "a split healed, join, prune without a lost link, black holes, TLS, fence, faults of members",
            (f"{_ANSWERS}otp", *_MESH),
        ),
        Software(
            "RabbitMQ",
            ("rabbitmq-server",),
            ("erl", "rabbitmqctl"),
            "nodes joined and replaced, data that is kept, partition; the driver erlang leaves their links alone",
            (
                "tests/system/test_rabbitmq.py",
                "tests/system/test_rabbitmq_doubt.py",
                "tests/system/test_rabbitmq_disks.py",
                "tests/system/test_member_tables.py",
            ),
        ),
        Software(
            "ejabberd",
            ("ejabberd",),
            ("erl", "ejabberdctl"),
            "join, leave, a dead member, a lost database, partition, split",
            ("tests/system/test_ejabberd.py",),
        ),
        Software(
            "Serf",
            ("serf",),
            ("serf",),
            "driver exec: islands merged, join, a failed agent pruned, a hung agent",
            ("tests/system/test_exec_serf.py",),
        ),
        Software("Knot", ("knot",), ("knotd",), "strategies dns and dns_srv", _DNS),
        Software("BIND", ("bind9",), ("named",), "strategies dns and dns_srv", _DNS, {"TEST_NAMESERVER": "named"}),
        Software(
            "etcd",
            ("etcd-server",),
            ("etcd",),
            "dead and live members replaced, quorum, users, TLS",
            (f"{_ANSWERS}etcd", *(f"tests/system/test_etcd{of}.py" for of in ("", "_members", "_runs"))),
        ),
        Software("Valkey", ("valkey-server",), ("valkey-server",), _STARTS, (f"{_ANSWERS}valkey",)),
        Software("Redis", ("redis-server",), ("redis-server",), _STARTS, (f"{_ANSWERS}redis",)),
        Software("Elixir", ("elixir",), ("elixir",), "its nodes are joined", (f"{_ANSWERS}elixir",)),
    )
}


@dataclass(frozen=True)
class Suite:
    """A release of Debian, or packages of conda-forge.

    :param series: of each software in it, as the beginning of a version.
    """

    name: str
    title: str
    series: dict[str, str]
    from_conda: bool = False


SUITES = {
    suite.name: suite
    for suite in (
        Suite(
            "trixie",
            "Debian 13 (trixie), stable",
            {
                "Erlang/OTP": "27",
                "RabbitMQ": "4.0",
                "ejabberd": "24.12",
                "Serf": "0.10",
                "Knot": "3.4",
                "BIND": "9.20",
                "etcd": "3.5",
            },
        ),
        Suite(
            "forky",
            "Debian 14 (forky), testing",
            {
                "Erlang/OTP": "29",
                "RabbitMQ": "4.3",
                "ejabberd": "26.07",
                "Serf": "0.10",
                "Knot": "3.5",
                "BIND": "9.20",
                "etcd": "3.5",
                "Elixir": "1.20",
            },
        ),
        *(
            Suite(f"rabbitmq-{series}", f"conda-forge: RabbitMQ {series}", {"RabbitMQ": series}, from_conda=True)
            for series in ("3.12", "3.13", "4.1", "4.2")
        ),
        # Valkey has a program redis-server too, so Redis comes last and is first on the PATH.
        Suite("redis", "conda-forge: Redis and Valkey", {"Valkey": "9", "Redis": "8"}, from_conda=True),
    )
}


def belongs(version: str, series: str) -> bool:
    """Whether a version is one of a series: 4.0.5 is one of 4.0, and 4.01 is not."""
    return (version + ".").startswith(series + ".") or version.startswith((series + "~", series + "rc"))
