# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that change the members of a Redis Cluster: which are sent, to which nodes, and when a step stops."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import changes
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.connection import (
    CommandRefusedError,
    ConnectionSettings,
    NodeConnection,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shards import (
    Migration,
    slot_ranges,
    slot_set,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed, Pending, Unknown

from tests.harness.simulation import virtual_time

from .test_redis_cluster import THIRDS, Fake, empty, healthy, id_of, name, observed, report_of

FAILED = {"runs": False, "flags": "fail"}
LOST_SHARD = {1: Fake(THIRDS[0], **FAILED), 4: None}
OPEN = slot_set([(5459, 5460)])


@pytest.fixture(autouse=True)
def _short_waits_and_no_resolver(monkeypatch):
    monkeypatch.setattr(changes, "resolve_host", AsyncMock(side_effect=UnreachableError("no such host")))
    poll_until = changes.poll_until
    monkeypatch.setattr(changes, "poll_until", lambda holds, seconds: poll_until(holds, seconds, 2))


class Cluster:
    """Three shards of two nodes, with changes. The nodes record their commands, and react only as a test defines.

    ``sent``: each command as the node's number and the words after CLUSTER, with numbers in place of ids.
    ``views``: for a node whose view differs from the others', its changes to ``nodes``.
    """

    def __init__(self, changed, unlisted=(), policy=None, **config):
        self.nodes = {number: replace(node) for number, node in {**healthy(), **changed}.items() if node}
        self.sent, self.views, self.edits, self.reactions, self.mover = [], {}, {}, {}, Mock()
        self.mover.move, self.mover.resume = AsyncMock(), AsyncMock()
        self._arguments = sorted(self.nodes.keys() - set(unlisted)), policy, config

    def run(self, step):
        """Observe the cluster, and return the outcome of ``step``, which gets the changer."""
        _topology, driver, _desired, observation = observed(self.nodes, *self._arguments)
        driver._nodes.read_node_report, driver._nodes.connection_to_node = self._read, self._connect
        driver._mover = self.mover
        driver._responding.update(
            {one: (node, self._report(number_of(node))) for one, (node, _report) in driver._responding.items()}
        )
        return virtual_time.run(step(driver._create_cluster_changer(observation.member_table)))

    def change(self, number, **fields):
        self.nodes[number] = replace(self.nodes[number], **fields)

    def _report(self, number):
        report = report_of(number, {**self.nodes, **self.views.get(number, {})})
        edits = {id_of(about): fields for (by, about), fields in self.edits.items() if by == number}
        return replace(report, lines={one: line._replace(**edits.get(one, {})) for one, line in report.lines.items()})

    async def _read(self, node):
        if number_of(node) not in self.nodes or not self.nodes[number_of(node)].runs:
            raise UnreachableError("refused")
        return self._report(number_of(node))

    def _connect(self, node):
        async def try_pipeline(commands, _timeout=None):
            return [self._reply(number_of(node), command) for command in commands]

        connection = NodeConnection(node.address, 6379, ConnectionSettings(timeout=1))
        connection.peer_ip, connection.try_pipeline = node.address, try_pipeline
        return connection

    def _reply(self, number, command):
        numbers = {id_of(one): one for one in range(20)}
        text = " ".join(str(numbers.get(word, word)) for word in (number, *command[1:]))
        self.sent.append(text)
        reply = next((react() for start, react in self.reactions.items() if text.startswith(start)), None)
        if isinstance(reply, str):
            return CommandRefusedError(reply, reply.partition(" ")[0])
        return reply or (0 if "COUNTKEYSINSLOT" in text else b"OK")


def number_of(node):
    return int(node.address.rpartition(".")[2])


def in_turn(*replies):
    """Return a reaction that gives these replies, and then OK."""
    left = iter(replies)
    return lambda: next(left, None)


def forgets(number, *members):
    return [f"{member} FORGET {number}" for member in members]


def test_running_member_is_reset_before_the_others_forget_it():
    cluster = Cluster({}, [6])
    assert cluster.run(lambda changer: changer.remove_member(name(6))) == Done()
    assert cluster.sent == ["6 RESET HARD", *forgets(6, 1, 2, 3, 4, 5)]


def test_dead_member_is_only_forgotten():
    cluster = Cluster({6: Fake(primary=3, **FAILED)}, [6])
    assert cluster.run(lambda changer: changer.remove_member(name(6))) == Done()
    assert cluster.sent == forgets(6, 1, 2, 3, 4, 5)


def test_member_that_refuses_its_reset_because_it_has_keys_is_not_forgotten():
    cluster = Cluster({}, [6])
    cluster.reactions["6 RESET"] = in_turn("ERR CLUSTER RESET can't be called with master nodes containing keys")
    with pytest.raises(CommandRefusedError, match="containing keys"):
        cluster.run(lambda changer: changer.remove_member(name(6)))
    assert cluster.sent == ["6 RESET HARD"]


@pytest.mark.parametrize(("unlisted", "primary"), [([7], 1), ([1, 7], 2), ([1, 2, 3, 7], 1)])
def test_running_replicas_get_a_primary_that_stays_before_theirs_is_reset(unlisted, primary):
    cluster = Cluster({7: Fake(), 8: Fake(primary=7), 9: Fake(primary=7, **FAILED)}, unlisted)
    cluster.run(lambda changer: changer.remove_member(name(7)))
    assert cluster.sent[:2] == [f"8 REPLICATE {primary}", "7 RESET HARD"]


@pytest.mark.parametrize(
    ("replies", "outcome", "attempts"),
    [
        (["ERR Unknown node"], Done, 1),
        (["ERR Can't forget my master!", "LOADING Redis is loading the dataset in memory"], Done, 3),
        (["NOPERM no permissions"], Unknown, 1),
        (["ERR Can't forget my master!"] * 999, Unknown, 122),
    ],
)
def test_removal_is_done_only_when_every_member_has_forgotten_the_node(replies, outcome, attempts):
    cluster = Cluster({}, [6])
    cluster.reactions["2 FORGET"] = in_turn(*replies)
    assert type(cluster.run(lambda changer: changer.remove_member(name(6)))) is outcome
    assert cluster.sent.count("2 FORGET 6") == attempts
    assert set(forgets(6, 1, 3, 4, 5)) < set(cluster.sent)


def test_running_primary_with_slots_is_drained_and_neither_reset_nor_forgotten():
    cluster = Cluster({}, [1, 2])
    cluster.run(lambda changer: changer.remove_member(name(1)))
    source, target, *_rest = cluster.mover.move.call_args.args
    assert (source.server.name, target.server.name, cluster.sent) == (name(1), name(3), [])
    assert [str(replica) for replica in target.replicas] == [name(6)]


@pytest.mark.parametrize(("lagging", "outcome"), [({}, Pending), ({6: LOST_SHARD}, Unknown)])
def test_slots_of_a_dead_primary_are_claimed_and_the_primary_is_not_forgotten_yet(lagging, outcome):
    cluster = Cluster(LOST_SHARD, [1])
    cluster.views = {number: {1: view[1]} for number, view in lagging.items()}
    cluster.reactions["2 BUMPEPOCH"] = lambda: cluster.change(1, slots="")
    assert type(cluster.run(lambda changer: changer.remove_member(name(1)))) is outcome
    assert cluster.sent == [
        f"{number} {command}"
        for number, share in ((3, "2731 5460"), (2, "0 2730"))
        for command in (f"DELSLOTSRANGE {share}", f"ADDSLOTSRANGE {share}", "BUMPEPOCH")
    ]


def test_receiver_releases_only_the_slots_that_it_lists_for_the_dead_primary():
    cluster = Cluster(LOST_SHARD, [1])
    cluster.edits[2, 1] = {"slots": slot_set([(0, 9)])}
    cluster.views[3] = {3: replace(cluster.nodes[3], knows={2, 5, 6})}
    cluster.run(lambda changer: changer.remove_member(name(1)))
    assert [line for line in cluster.sent if "DELSLOTS" in line] == ["2 DELSLOTSRANGE 0 9"]


def test_slots_of_a_dead_primary_stay_if_no_listed_primary_runs():
    cluster = Cluster(LOST_SHARD, [1, 2, 3])
    assert (type(cluster.run(lambda changer: changer.remove_member(name(1)))), cluster.sent) == (Failed, [])


def test_empty_primary_gets_the_slots_of_a_dead_one_only_with_the_functions(monkeypatch):
    monkeypatch.setattr(changes, "copy_function_libraries", AsyncMock(side_effect=CommandRefusedError("no functions")))
    cluster = Cluster({**LOST_SHARD, 7: Fake()}, [1])
    with pytest.raises(CommandRefusedError, match="no functions"):
        cluster.run(lambda changer: changer.remove_member(name(1)))
    assert cluster.sent == []


def meets(number, *members):
    return [f"{number} MEET 10.0.0.{member} 6379 16379" for member in members]


@pytest.mark.parametrize(
    ("knows", "after_reset", "commands", "outcome"),
    [
        (set(), {}, meets(7, *range(1, 7)), Done),
        ({1}, {"knows": set()}, ["7 RESET HARD", *meets(7, *range(1, 7))], Done),
        ({1}, {"knows": set(), "keys": 1}, ["7 RESET HARD"], Failed),
    ],
    ids=["new", "half joined", "not empty after its reset"],
)
def test_node_meets_the_members_only_while_it_is_empty(knows, after_reset, commands, outcome):
    cluster = Cluster({7: Fake(knows=knows)})
    cluster.reactions["7 RESET"] = lambda: cluster.change(7, **after_reset)
    cluster.reactions["7 MEET"] = lambda: cluster.change(7, knows=None)
    assert (type(cluster.run(lambda changer: changer.join_empty_node(name(7)))), cluster.sent) == (outcome, commands)


@pytest.mark.parametrize("after_meet", [{}, {"knows": set(range(1, 7))}, {"knows": None, "runs": False}])
def test_join_is_not_done_until_all_nodes_respond_and_reach_each_other(after_meet):
    cluster = Cluster({7: empty()})
    cluster.reactions["7 MEET"] = lambda: cluster.change(7, **after_meet)
    assert type(cluster.run(lambda changer: changer.join_empty_node(name(7)))) is Unknown


@pytest.mark.parametrize(
    ("peer_line", "own_ip", "expected"),
    [
        pytest.param({}, "10.0.0.1", "10.0.9.9", id="a peer reaches it there"),
        pytest.param({"is_connected": False}, "10.0.0.1", "10.0.0.1", id="the peer has no link"),
        pytest.param({"ping_sent": 1}, "10.0.0.1", "10.0.0.1", id="the peer awaits a pong"),
        pytest.param({"is_connected": False}, "10.0.9.1", "10.0.9.1", id="it responds at its announced address"),
        pytest.param({"is_connected": False}, "10.0.9.2", "10.0.0.1", id="another node responds there"),
        pytest.param({"is_connected": False}, "10.0.9.9", "10.0.0.1", id="no node responds there"),
        pytest.param({"ip": "gone.test"}, "10.0.0.1", "10.0.0.1", id="its host name does not resolve"),
    ],
)
def test_meet_names_only_an_address_that_is_confirmed_to_be_the_members(peer_line, own_ip, expected):
    cluster = Cluster({7: empty()})
    cluster.edits = {(peer, 1): {"ip": "10.0.9.9", **peer_line} for peer in range(2, 7)}
    cluster.edits[1, 1] = {"ip": own_ip}
    cluster.reactions["7 MEET"] = lambda: cluster.change(7, knows=None)
    cluster.run(lambda changer: changer.join_empty_node(name(7)))
    assert cluster.sent[0] == f"7 MEET {expected} 6379 16379"


@pytest.mark.parametrize(("own_port", "bus_port"), [(6379, 7000), (6380, 16379)])
def test_meet_names_the_announced_bus_port_only_together_with_the_announced_client_port(own_port, bus_port):
    cluster = Cluster({**dict.fromkeys(range(2, 7)), 1: Fake("0-16383"), 7: empty()})
    cluster.edits[1, 1] = {"ip": "", "port": own_port, "bus_port": 7000}
    cluster.run(lambda changer: changer.join_empty_node(name(7)))
    assert cluster.sent == [f"7 MEET 10.0.0.1 6379 {bus_port}"]


@pytest.mark.parametrize(
    ("addresses", "expected"), [(["10.0.9.1"], "10.0.9.1"), (["10.0.0.2", "10.0.0.1"], "10.0.0.1"), ([], "10.0.0.1")]
)
def test_meet_prefers_the_address_of_a_host_name_at_which_the_member_responded(addresses, expected, monkeypatch):
    monkeypatch.setattr(changes, "resolve_host", AsyncMock(return_value=[Mock(ip=one) for one in addresses]))
    cluster = Cluster({7: empty()})
    cluster.edits[2, 1] = {"ip": "member.test"}
    cluster.reactions["7 MEET"] = lambda: cluster.change(7, knows=None)
    cluster.run(lambda changer: changer.join_empty_node(name(7)))
    assert cluster.sent[0] == f"7 MEET {expected} 6379 16379"


def test_replica_finds_its_primary_before_other_members_are_reconnected():
    cluster, times = Cluster({}), []
    cluster.edits = {pair: {"is_connected": False} for pair in ((2, 1), (4, 1))}
    cluster.reactions["4 MEET"] = lambda: (
        asyncio.get_running_loop().call_later(1, cluster.edits.pop, (4, 1), 0) and None
    )
    cluster.reactions["2 MEET"] = lambda: times.append(list(cluster.edits)) or cluster.edits.clear()
    assert cluster.run(lambda changer: changer.reconnect_members()) == Done()
    assert (cluster.sent, times) == ([*meets(4, 1), *meets(2, 1), *meets(4, 1)], [[(2, 1)]])


def test_interrupted_creation_gives_the_free_slots_only_to_primaries_without_slots():
    cluster = Cluster({1: Fake(), 2: Fake(), 3: Fake(THIRDS[2]), 4: Fake(), 5: Fake(), 6: Fake()}, replicas=1)
    cluster.run(lambda changer: changer.add_slots())
    assert cluster.sent == ["2 ADDSLOTSRANGE 5462 10922", "1 ADDSLOTSRANGE 0 5461"]


@pytest.mark.parametrize(("mode", "attempts"), [((), 1), (("FORCE",), 5)])
def test_failover_that_blocks_a_running_primary_is_not_repeated(mode, attempts):
    cluster = Cluster({})
    assert type(cluster.run(lambda changer: changer.fail_over(name(4), *mode))) is Failed
    assert cluster.sent == [" ".join(("4 FAILOVER", *mode))] * attempts


@pytest.mark.parametrize(
    ("lagging", "outcome"),
    [
        pytest.param(lambda _cluster: None, Done, id="all agree"),
        pytest.param(lambda cluster: cluster.views.update({6: healthy()}), Unknown, id="one has the old view"),
        pytest.param(lambda cluster: cluster.change(6, runs=False), Unknown, id="one does not respond"),
    ],
)
def test_failover_is_done_only_when_every_running_member_lists_the_new_primary(lagging, outcome):
    cluster = Cluster({})

    def elect():
        cluster.nodes.update({1: Fake(primary=4), 4: Fake(THIRDS[0])})
        lagging(cluster)

    cluster.reactions["4 FAILOVER"] = elect
    assert type(cluster.run(lambda changer: changer.fail_over(name(4), "FORCE"))) is outcome
    assert cluster.sent == ["4 FAILOVER FORCE"]


def test_reply_of_another_node_at_the_address_of_a_member_proves_nothing():
    cluster = Cluster({})
    read = cluster._read
    cluster._read = lambda node: read(node._replace(address="10.0.0.2") if number_of(node) == 4 else node)
    assert type(cluster.run(lambda changer: changer.fail_over(name(4), "FORCE"))) is Failed


def finish(cluster, target):
    """Resume a migration from node 1. Return the number of the primary that gets the slots, or None if it fails."""
    outcome = cluster.run(lambda changer: changer.finish_migration(Migration(name(1), target, OPEN)))
    if not cluster.mover.resume.called:
        assert type(outcome) is Failed
        return None
    _source, receiver, slots, _layout = cluster.mover.resume.call_args.args
    assert slot_ranges(slots) == slot_ranges(OPEN)
    return number_of(Mock(address=receiver.connection.host))


@pytest.mark.parametrize(
    ("target", "unlisted", "options", "receiver"),
    [
        pytest.param(name(3), [], {}, 3, id="the target runs"),
        pytest.param(name(6), [], {}, 2, id="the target is back as a replica"),
        pytest.param(name(7), [], {}, None, id="the target is down"),
        pytest.param(name(7), [], {"policy": {"accept_loss": ["slots:5459-5460"]}}, 2, id="the loss is accepted"),
        pytest.param(name(7), [], {"policy": {"accept_loss": ["slots:0-9"]}}, None, id="another loss is accepted"),
        pytest.param(name(7), [1], {}, 2, id="the target of a drain has failed over"),
        pytest.param(name(7), [1, 2], {}, 3, id="a listed primary comes first"),
        pytest.param(name(7), [1], {"rebalance": True}, None, id="the target may have been a new primary"),
    ],
)
def test_interrupted_migration_gets_a_new_target_only_if_no_key_is_left_behind(target, unlisted, options, receiver):
    cluster = Cluster({7: Fake(**FAILED)}, unlisted, **options)
    assert finish(cluster, target) == receiver
    opened, closed = (sum(word in line for line in cluster.sent) for word in ("IMPORTING", "STABLE"))
    assert (opened, closed) == ((0, 0) if target == name(3) else (4, 4))


def test_loss_must_be_accepted_for_every_range_of_an_interrupted_migration():
    cluster = Cluster({7: Fake(**FAILED)}, policy={"accept_loss": ["slots:5460"]})
    migration = Migration(name(1), name(7), slot_set([(5458, 5458), (5460, 5460)]))
    assert type(cluster.run(lambda changer: changer.finish_migration(migration))) is Failed


@pytest.mark.parametrize(("holders", "receiver"), [([3], 3), ([2, 3], None)])
def test_interrupted_migration_continues_to_the_one_primary_that_has_its_keys(holders, receiver):
    cluster = Cluster({7: Fake(**FAILED)})
    cluster.reactions = {f"{number} COUNTKEYSINSLOT 5460": lambda: 1 for number in holders}
    assert finish(cluster, name(7)) == receiver
    assert "3 SETSLOT 5460 STABLE" not in cluster.sent


def test_interrupted_migration_continues_to_the_primary_that_owns_some_of_its_slots():
    cluster = Cluster({1: Fake("0-5459"), 3: Fake(f"5460 {THIRDS[2]}"), 7: Fake(**FAILED)})
    assert finish(cluster, name(7)) == 3


@pytest.mark.parametrize(("learns", "outcome"), [(True, Done), (False, Failed)])
def test_own_address_is_corrected_only_when_the_node_shows_the_new_one(learns, outcome):
    cluster = Cluster({})
    cluster.edits[1, 1] = {"ip": "10.9.9.9"}
    cluster.reactions["2 MEET"] = cluster.edits.clear if learns else lambda: None
    assert type(cluster.run(lambda changer: changer.correct_own_address(name(1), name(2)))) is outcome
    assert cluster.sent == meets(2, 1)
