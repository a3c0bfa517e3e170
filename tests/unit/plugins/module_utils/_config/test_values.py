# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Durations, points in time and lists, as people write them."""

import tracemalloc

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import TOPOLOGY_SPEC
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_fail_on, parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._config.values import parse_duration, parse_time
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import DURATION
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies

DURATIONS = {
    0: [0, "0", "0s", "0h", "PT0S"],
    0.5: [0.5, ".5s", "500ms", "PT0.5S"],
    600: [600, "600", " 600\n", "6e2", "10m", "10 min", "10 Minutes", "600S", "PT10M", "pt10m", "00:10:00"],
    5400: ["1h30m", "1.5h", "1h 30min", "1 hour 30 minutes", "1H30m", "PT1H30M", "01:30:00"],
    93600: ["1d2h", "1 day 2 hr", "P1DT2H"],
    604800: ["1w", "7d", "1 week", "P1W"],
}


def topology(**params):
    """Validate the options as a module does."""
    given = {"strategy": "static", "config": {"nodes": ["app@10.0.0.1"]}, **params}
    validated = ArgumentSpecValidator(TOPOLOGY_SPEC).validate(given)
    assert not validated.error_messages
    return parse_topology(validated.validated_parameters)


@pytest.mark.parametrize(("seconds", "given"), [(key, one) for key, texts in DURATIONS.items() for one in texts])
def test_duration_is_parsed(seconds, given):
    assert parse_duration("timeout", given) == seconds


@pytest.mark.parametrize(
    "given",
    ["", "soon", "h", "2 hours ago", "1h30", "10:00", "1,5s", "5 x", "P", "PT", "P1H", "nan", "inf", True]
    + ["P1M", "P1D1M", "1 month", "1y", "5us", "30m1h", "-1h"],
)
def test_wrong_duration_names_the_value_and_an_accepted_form(given):
    with pytest.raises(OptionError, match="1h30m") as error:
        parse_duration("timeout", given)
    assert str(error.value).startswith(f"timeout: {given!r} ")


@pytest.mark.parametrize(
    ("given", "fact"), [("10M", "ambiguous"), (-1, "between 0 and 60"), ("2m", "between 0 and 60")]
)
def test_ambiguous_or_out_of_range_duration_is_refused(given, fact):
    with pytest.raises(OptionError, match=fact):
        parse_duration("timeout", given, most=60)


def test_every_option_of_strategies_and_drivers_that_takes_a_time_is_a_duration():
    every = [*map(strategies.get_declared_options, strategies.NAMES), *map(drivers.get_declared_options, drivers.NAMES)]
    kinds = {(name, option.type) for options in every for name, option in options.options.items()}
    assert {name for name, kind in kinds if kind in (DURATION, "float")} == {
        "timeout",
        "backup_timeout",
        "change_timeout",
        "listen",
        "max_lag",
    }
    assert "float" not in {kind for _name, kind in kinds}


def test_timeout_that_looks_like_milliseconds_is_refused():
    with pytest.raises(OptionError, match="looks like milliseconds: write 30000ms"):
        topology(driver_config={"timeout": 30000})
    given = ("30000ms", 900, "1h")
    assert [topology(driver_config={"timeout": one}).driver_config["timeout"] for one in given] == [30, 900, 3600]


def test_durations_reach_the_topology_as_seconds():
    found = topology(
        strategy="dns",
        config={"query": "app.test", "node_basename": "app", "timeout": "1500ms"},
        driver_config={"timeout": "5s"},
        policy={"absent_for": "0s", "confirmation_interval": "PT1M"},
    )
    assert (found.source.config["timeout"], found.driver_config["timeout"]) == (1.5, 5)
    assert (found.policy.absent_for_live, found.policy.confirmation_interval) == (0, 60)


@pytest.mark.parametrize(
    "given",
    [
        *("2027-01-15 08:00", "2027-01-15T08:00:00", "2027-01-15T08:00Z", "2027-01-15T09:00:00.000+01:00"),
        *("2027-01-15 03:00:00 -0500", "2027-01-15 09:00 Europe/Berlin", " 2027-01-15  08:00 UTC\n"),
        *("2027-01-15 8:00 UTC", "2027-1-15 8:00", "2027/01/15, 8:00 gmt", "2027-01-15t08:00z", "2027-01-15 3:00 -5"),
        *("2027-01-15 09:00+01", "2027-01-15 8:00 AM", "2027-01-15 1:30pm +5:30", "2027-01-15 12:00 am -08:00"),
        *("2027-01-15 03:00 America/New_York", "2027-01-15T03:00:00.5-05:00", "2027-01-15 -08:00"),
    ],
)
def test_each_supported_time_format_is_parsed(given):
    assert parse_time("paused_until", given) == 1_800_000_000


def test_date_alone_is_midnight_utc():
    assert parse_time("paused_until", "2027-01-15") == 1_800_000_000 - 8 * 3600


@pytest.mark.parametrize(
    "given",
    ["01/02/2027", "01-02-27", "tomorrow", "2027-02-30", "2027-01-15 18:00 am", "2027-01-15 18", "2027-01-15 08:00.5"]
    + ["2027-01-15 08:00 IST", "2027-01-15 08:00 No/Where", "2027-01-15 08:00 UTC+1", "2027-01-15 08:00+25:00"]
    + ["2027-01-15-08:00", "2027-01-15 08:00 +130"]
    + ["2027-01-15 22:00-2:00", "2027-01-15 9:00-11:00", "2027-01-15 09:00-17:00", "2027-01-15 09:00am-11:00"],
)
def test_error_for_an_invalid_or_ambiguous_time_gives_a_valid_example(given):
    with pytest.raises(OptionError, match="is not a time.* 2027-01-24 18:00"):
        parse_time("paused_until", given)


@pytest.mark.parametrize("given", ["a@h, b@h", "a@h,b@h", "a@h ;b@h", "a@h\nb@h\n", ["a@h, b@h"], [" a@h", "b@h "]])
def test_list_option_accepts_a_single_string(given):
    found = topology(config={"nodes": given}, policy={"scope": given, "protect": given})
    assert found.source.config["nodes"] == ["a@h", "b@h"]
    assert found.policy.scope == found.policy.protect == ("a@h", "b@h")


def test_list_options_accept_comma_separated_strings():
    config = {"query": "app.test", "node_basename": "app", "types": "A, AAAA", "nameservers": "::1, 127.0.0.1"}
    found = topology(strategy="dns", config=config, driver="rabbitmq", policy={"accept_loss": "queue:a b, stream:*"})
    assert (found.source.config["types"], found.source.config["nameservers"]) == (["A", "AAAA"], ["::1", "127.0.0.1"])
    assert found.policy.accept_loss == ("queue:a b", "stream:*")
    assert parse_fail_on(["split", " not_whole"]) == ["split", "not_whole"]


def test_pattern_list_is_not_split_at_a_comma_inside_brackets():
    assert topology(policy={"protect": "app@10.0.0.[1,2], web@*"}).policy.protect == ("app@10.0.0.[1,2]", "web@*")


def test_protect_option_accepts_an_etcd_member_name_followed_by_its_id():
    assert topology(driver="etcd", policy={"protect": ["kv2 (8e9e05c5)"]}).policy.protect == ("kv2", "(8e9e05c5)")


@pytest.mark.parametrize(("pattern", "problem"), [("web@ *", "commas"), ("https://kv1:2379", "a URL never matches")])
def test_scope_pattern_that_can_match_nothing_is_an_error(pattern, problem):
    with pytest.raises(OptionError, match=f"policy.scope: .*{problem}"):
        topology(policy={"scope": pattern})
    assert topology(driver="etcd", policy={"scope": "kv2 (8e9e*)"}).policy.is_member_in_scope("kv2 (8e9e05c5)")


@pytest.mark.parametrize(
    ("driver", "node", "fact"),
    [
        ("erlang", "app@10.0.0.300:4371", "not a valid IP address"),
        ("rabbitmq", {"name": "app@mq3", "peer_port": 25672}, "or with peer_port"),
        ("etcd", "10.0.0.300", "not a valid IP address"),
        *(("erlang", f"app@{host}", "not a valid") for host in ("10.0.0.3.", "10.0.0.300", "10.0.3", "a..b", "a:b")),
        ("erlang", " ", "is empty"),
    ],
)
def test_invalid_entry_in_the_static_node_list_is_rejected(driver, node, fact):
    with pytest.raises(OptionError, match=rf"config.nodes\[1\]: .*{fact}"):
        topology(driver=driver, config={"nodes": ["app@10.0.0.1", node]})


@pytest.mark.parametrize("name", ["app@fd00::1", "app@fe80::1%eth0", "app@123456789012", "app@host.example.net."])
def test_unusual_but_valid_node_name_is_accepted(name):
    assert topology(config={"nodes": [name]}).source.config["nodes"] == [name]


@pytest.mark.parametrize(
    "pattern",
    [
        "app@",
        "@host",
        "a@b@c",
        "https://kv1:2379/v3",
        "10.0.0.0/24",
        "app@10.0.0.[3",
        "'app@h'",
        "app@10.0.0.",
        "^app@.*$",
    ],
)
def test_protect_pattern_that_can_match_nothing_is_an_error(pattern):
    with pytest.raises(OptionError, match=r"policy.protect: .* cannot match any member.*app@10.0.0.\*"):
        topology(policy={"protect": [pattern]})


def _static_nodes(text):
    return parse_topology({"strategy": "static", "config": {"nodes": text.split(",")}}).source.config["nodes"]


@pytest.mark.parametrize("text", ["\ufeffa@h\r\nb@h", "# chat; c@h\na@h # first\n#d@h\nb@h # last", "a@h, b@h # c@h"])
def test_static_nodes_may_be_the_text_of_a_file(text):
    assert _static_nodes(text) == ["a@h", "b@h"]


@pytest.mark.parametrize(
    ("text", "cause"),
    [("a@h # old, b@h\nc@h", "comma in its comments"), ("# a@h", "is empty"), ("a@h; # old b@h; c@h\n", "own line")],
)
def test_comment_that_may_hide_a_static_node_is_refused(text, cause):
    with pytest.raises(OptionError, match=cause):
        _static_nodes(text)


def test_huge_name_is_refused_with_little_memory():
    name = "a@" + "x" * 1_000_000
    tracemalloc.start()
    try:
        with pytest.raises(OptionError, match="1000002 characters"):
            _static_nodes(name)
        assert tracemalloc.get_traced_memory()[1] < 20 * len(name)
    finally:
        tracemalloc.stop()
