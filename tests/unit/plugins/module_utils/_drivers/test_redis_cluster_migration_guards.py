# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that keep a Redis slot migration from losing keys, or from hiding a loss, on simulated primaries."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import key_mover, migration
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.connection import (
    CommandRefusedError,
    NoReplyError,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.key_transfer import (
    Key,
    KeyTransfer,
    MigrationEndpoint,
    split_into_calls,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shard_servers import Layout
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shards import (
    ShardMember,
    slot_set,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.slot_mover import SlotMover

from tests.harness.simulation import virtual_time
from tests.harness.simulation.redis_primaries import ACCESS, Primary, create_primaries, key

BATCH = [1, 2, 3, 4]
MIB = 2**20
FULL = "ERR Target instance replied with error: OOM command not allowed when used memory > 'maxmemory'."
TIMEOUT = "IOERR error or timeout reading to target instance"
VALKEY_9 = {"valkey_version": "9.0.0"}


def as_set(slots):
    return slot_set((slot, slot) for slot in slots)


class Pair:
    """The source owns the slots 0 to 4, and has one key in each slot of ``BATCH``."""

    def __init__(self):
        self.source, self.target = create_primaries([0, *BATCH], [5])
        self.mover, self.replicas, self.accept_eviction = SlotMover(ACCESS), (), False
        for slot in BATCH:
            self.source.put(slot)

    def move(self, slots=BATCH):
        return self._run(self.mover.move, slots)

    def resume(self, slots=BATCH):
        return self._run(self.mover.resume, slots)

    def _run(self, method, slots):
        servers = {node.name: node.as_server() for node in (self.source, self.target)}
        members = {node.name: ShardMember(slots=as_set(node.slots)) for node in (self.source, self.target)}
        layout = Layout(
            members=members, servers=servers, accept_eviction=self.accept_eviction, accept_loss=("maxmemory:*",)
        )
        source = MigrationEndpoint(server=servers["source"], connection=self.source)
        target = MigrationEndpoint(server=servers["target"], connection=self.target, replicas=self.replicas)
        return virtual_time.run(method(source, target, as_set(slots), layout))

    def fail(self, cause, slots=BATCH):
        """Move slots, and assert that the step fails, at once or after it has reported the slots that moved."""
        try:
            self.move(slots)
        except CommandRefusedError as error:
            self.mover.failure = str(error)
        assert cause in self.mover.failure

    def open(self, on_source=BATCH, on_target=BATCH):
        self.source.migrating.update(dict.fromkeys(on_source, self.target))
        self.target.importing.update(dict.fromkeys(on_target, self.source))

    def sent(self, text):
        return [line for line in self.source.log if text in line]

    @property
    def state(self):
        """For each slot of ``BATCH``: s or t if that primary has the closed slot and all its keys, o if it is open."""

        def letter(slot):
            nodes = self.source, self.target
            owners = "".join(node.owners[slot].name[0] for node in nodes)
            holders = {node.name[0] for node in nodes for _db, name in node.data if name.startswith(key(slot))}
            opened = slot in self.source.migrating, slot in self.target.importing
            if (owners, opened) == ("ss", (True, True)):
                return "o"
            return owners[0] if len({*owners, *holders}) == 1 and not any(opened) else "?"

        return "".join(map(letter, BATCH))

    @property
    def losses(self):
        return [(loss.description, loss.is_certain) for loss in self.mover.end_step(None)]


@pytest.fixture
def pair():
    return Pair()


@pytest.fixture
def _one_key_in_each_round(monkeypatch):
    monkeypatch.setattr(key_mover, "_KEYS_PER_ROUND", 1)


@pytest.fixture(params=[10, 1], ids=["listed", "scanned"])
def _crowded_or_not(request, monkeypatch):
    monkeypatch.setattr(migration, "_CROWDED", request.param)


def disconnect(**facts):
    raise NoReplyError(evidence="no reply", **facts)


@pytest.mark.usefixtures("_crowded_or_not")
@pytest.mark.parametrize("databases", [1, 2])
def test_slots_move_with_the_keys_of_all_databases(pair, databases):
    for node in (pair.source, pair.target):
        node.databases = databases
        node.info.update(VALKEY_9 if databases > 1 else {})
    pair.source.put(2, "other", database=databases - 1)
    keys = dict(pair.source.data)
    pair.move()
    assert (pair.state, pair.target.data, pair.mover.failure, pair.losses) == ("tttt", keys, "", [])
    assert pair.sent("REPLACE") == []


@pytest.mark.parametrize("side", ["source", "target"])
@pytest.mark.parametrize(
    "change",
    [
        pytest.param(lambda node, peer: setattr(node, "primary", peer), id="failed over"),
        pytest.param(lambda node, _peer: setattr(node, "id", "f" * 40), id="has a new id"),
        pytest.param(lambda node, peer: node.epochs.pop(peer), id="has forgotten the other"),
        pytest.param(lambda node, peer: node.migrating.update({9: peer}), id="migrates another slot"),
        pytest.param(lambda node, peer: node.importing.update({9: peer}), id="imports another slot"),
    ],
)
@pytest.mark.parametrize("command", ["CLUSTER NODES", "INFO"], ids=["before the move", "before the batch"])
def test_no_slot_opens_if_a_primary_has_changed_since_the_observation(pair, side, change, command):
    nodes = (pair.source, pair.target) if side == "source" else (pair.target, pair.source)
    pair.source.before(command, lambda: change(*nodes) and None)
    pair.fail("has changed")
    assert pair.sent("SETSLOT") + pair.sent("MIGRATE") == []


def test_no_slot_opens_if_another_tool_has_moved_one_of_the_batch(pair):
    pair.source.owners[4] = pair.target.owners[4] = pair.target
    pair.fail("has changed")
    assert pair.sent("SETSLOT") == []


@pytest.mark.usefixtures("_crowded_or_not")
@pytest.mark.parametrize(
    ("size", "info", "settings", "cause"),
    [
        (20_000_000, {}, {"cluster-node-timeout": "1000"}, ""),
        (20_000_001, {}, {"cluster-node-timeout": "1000"}, "cluster-node-timeout"),
        (400, {"maxmemory": 1000}, {}, ""),
        (470, {"maxmemory": 1000}, {}, "memory limit"),
        (500, {"connected_slaves": 1}, {"client-output-buffer-limit": "slave 500 0 0"}, ""),
        (501, {"connected_slaves": 1}, {"client-output-buffer-limit": "slave 500 0 0"}, "output-buffer-limit"),
        (501, {"connected_slaves": 0}, {"client-output-buffer-limit": "slave 500 0 0"}, ""),
        (501, {"connected_slaves": 1}, {"client-output-buffer-limit": "slave 0 0 0"}, ""),
    ],
)
def test_slot_opens_only_if_the_receiver_can_take_its_largest_key(pair, size, info, settings, cause):
    pair.source.put(4, "large", size)
    pair.target.info.update(info)
    pair.target.settings.update(settings)
    pair.fail(cause)
    assert (pair.state, bool(pair.sent("SETSLOT"))) == (("ssss", False) if cause else ("tttt", True))


@pytest.mark.usefixtures("_crowded_or_not")
def test_no_slot_opens_if_its_keys_fit_only_one_by_one(pair):
    pair.target.info["maxmemory"] = 1000
    for suffix in "abcdefghij":
        pair.source.put(4, suffix, 100)
    pair.fail("memory limit")
    assert pair.sent("SETSLOT") == []


def test_keys_that_cannot_be_measured_do_not_move(pair):
    pair.source.before("MEMORY USAGE", "NOPERM no permissions")
    pair.fail("NOPERM")
    assert (pair.state, pair.sent("SETSLOT")) == ("ssss", [])


@pytest.mark.parametrize("size", [10, 30_000_000], ids=["little data", "much data"])
def test_keys_are_measured_exactly_and_not_by_a_sample(pair, size):
    pair.source.put(0, size=size)
    pair.source.settings["cluster-node-timeout"] = "1000"
    pair.move()
    assert len(pair.sent("SAMPLES 0")) == len(BATCH)


def test_no_slot_opens_if_the_receiver_lacks_a_database(pair):
    pair.source.databases = 2
    pair.source.info.update(VALKEY_9)
    pair.source.put(1, database=1)
    pair.fail("needs database 1")
    assert pair.sent("SETSLOT") + pair.sent("MIGRATE") == []


@pytest.mark.parametrize("fault", ["another server", "login"])
def test_no_slot_opens_unless_the_probe_reaches_the_receiver(pair, fault):
    if fault == "login":
        pair.source.before("COPY", "ERR Target instance replied with error: NOAUTH Authentication required.")
    else:
        pair.source.routes[pair.target.host, 6379] = create_primaries(BATCH, [])[0]
    pair.fail("NOAUTH" if fault == "login" else "is not target")
    assert (pair.sent("SETSLOT"), len(pair.source.data)) == ([], 4)


@pytest.mark.parametrize("rounds", [1, 2000], ids=["in a later round", "while the first round waits"])
def test_key_that_grows_after_it_was_measured_is_not_sent(pair, rounds, monkeypatch):
    monkeypatch.setattr(key_mover, "_KEYS_PER_ROUND", rounds)
    pair.target.info["maxmemory"] = 1000
    pair.source.before("MIGRATING", lambda: pair.source.put(3, size=1000 if rounds == 1 else 2 * MIB))
    pair.fail("memory limit")
    assert pair.state == ("ssst" if rounds == 1 else "ssss")


def test_resumed_batch_checks_its_largest_key_before_it_sends_any(pair):
    pair.open()
    pair.source.settings["cluster-node-timeout"] = "100"
    pair.source.put(2, size=2_000_001)
    pair.resume()
    assert (pair.state, pair.sent("MIGRATE")) == ("ssss", [])


def test_crowded_slots_are_scanned_in_every_part_and_not_listed_before_they_open(pair, monkeypatch):
    monkeypatch.setattr(migration, "_CROWDED", 1)
    pair.move([3, 4])
    pair.source.put(2, "large", 1000)
    pair.target.info["maxmemory"] = 1000
    pair.fail("memory limit", [1, 2])
    assert pair.sent("SETSLOT 2") + pair.sent("GETKEYSINSLOT 2") == []


def test_key_that_a_sample_shows_to_be_too_large_is_not_measured_exactly(pair):
    pair.source.settings["cluster-node-timeout"] = "1000"
    pair.source.put(4, size=30_000_000)
    pair.fail("cluster-node-timeout")
    assert pair.sent(f"{key(4).decode()} SAMPLES 0") == []


@pytest.mark.parametrize("command", ["COUNTKEYSINSLOT", "COPY"], ids=["empty slots", "keys expire before the probe"])
def test_slots_without_keys_move(pair, command):
    pair.source.before(command, pair.source.data.clear)
    pair.source.before(command, lambda: pair.source.info.update(expired_keys=4))
    pair.move()
    assert (pair.state, pair.losses) == ("tttt", [])


@pytest.mark.parametrize("side", ["source", "target"])
def test_no_key_moves_if_the_counters_of_a_primary_cannot_be_read(pair, side):
    getattr(pair, side).before("INFO", "BUSY Redis is busy running a script.", skip=1, times=99)
    pair.fail("BUSY")
    assert pair.sent("MIGRATE") == []


def test_large_keys_are_checked_again_after_a_few_megabytes(pair):
    for slot in BATCH:
        pair.source.put(slot, size=3 * MIB)
    pair.source.before("MIGRATE", lambda: pair.target.info.update(evicted_keys=1), skip=1)
    pair.fail("has evicted")
    assert pair.state == "ssst"


def test_key_that_a_client_creates_before_its_slot_opens_moves_too(pair):
    pair.source.before("MIGRATING", lambda: pair.source.put(2, "new"))
    pair.move()
    assert (pair.state, len(pair.target.data)) == ("tttt", 5)


@pytest.mark.parametrize(
    ("divided", "calls", "state"),
    [(None, 0, "ssss"), (None, 2, "sstt"), (4, 1, "ssoo"), (3, 2, "soot"), (2, 3, "oott"), (1, 4, "oott")],
)
def test_failed_batch_leaves_only_the_divided_slot_and_one_neighbour_open(pair, divided, calls, state):
    if divided:
        pair.source.put(divided, "large", MIB)
    keys = dict(pair.source.data)
    pair.source.before("MIGRATE", FULL, skip=1 + calls)
    pair.fail("stays open" if divided else "with all keys")
    assert (pair.state, {**pair.source.data, **pair.target.data}, pair.losses) == (state, keys, [])
    assert pair.sent(f"SETSLOT {divided} STABLE") == []


@pytest.mark.parametrize(
    ("hides_keys", "command", "skip", "database"),
    [(False, "SETSLOT 1 STABLE", 0, 0), (True, "COUNTKEYSINSLOT 1", 2, 0), (False, "COUNTKEYSINSLOT 1", 2, 1)],
    ids=["during the close", "on a server that hides keys", "in another database"],
)
def test_slot_stays_open_if_a_client_writes_to_the_target_just_before_it_closes(
    pair, hides_keys, command, skip, database
):
    pair.target.hides_keys, pair.target.databases = hides_keys, 2
    pair.target.info.update(VALKEY_9 if database else {})
    pair.source.before("MIGRATE", FULL, skip=1)
    pair.target.before(command, lambda: pair.target.put(1, "new", database=database), skip=skip)
    pair.fail("stays open")
    assert pair.state == "oooo"


def test_last_two_slots_stay_open_if_a_client_writes_to_one_that_the_target_would_hide(pair):
    pair.target.hides_keys = True
    pair.source.before("MIGRATE", FULL, skip=1)
    pair.target.before("COUNTKEYSINSLOT 3", lambda: pair.target.put(3, "new"), skip=2)
    pair.fail("stays open", [3, 4])
    assert pair.state == "ssoo"


@pytest.mark.parametrize("error", [TIMEOUT, "ERR Target instance replied with error: CLUSTERDOWN The cluster is down"])
@pytest.mark.parametrize(("times", "recovers", "state"), [(2, True, "tttt"), (3, True, "ssss"), (1, False, "ssss")])
def test_interrupted_call_is_repeated_twice_and_only_while_both_primaries_serve(pair, error, times, recovers, state):
    pair.target.state = "ok" if recovers else "fail"
    pair.source.before("MIGRATE", error, skip=1, times=times)
    pair.fail("" if state == "tttt" else error)
    assert pair.state == state


def test_large_key_that_timed_out_does_not_block_the_primaries_again(pair):
    pair.source.put(4, "large", MIB)
    pair.source.before("MIGRATE", TIMEOUT, skip=1)
    pair.fail("IOERR")
    assert pair.state == "ssss"


def test_slot_with_a_key_that_migrate_skips_keeps_its_owner(pair):
    pair.source.before("COUNTKEYSINSLOT", lambda: pair.source.put(1) or pair.target.data.pop((0, key(1)), 0), times=999)
    pair.fail("does not move")
    assert pair.state == "sttt"


def test_copy_that_a_timed_out_call_of_this_run_left_behind_is_replaced(pair):
    def time_out_and_write():
        pair.target.put(4)
        pair.source.put(4, size=11)
        return TIMEOUT

    pair.source.before("MIGRATE", time_out_and_write, skip=1)
    pair.move()
    assert (pair.state, pair.target.data[0, key(4)], len(pair.sent("REPLACE"))) == ("tttt", 11, 1)


@pytest.mark.parametrize("opened_by", ["both", "the target", "the target, in a batch that both have begun"])
def test_key_that_an_earlier_run_left_on_both_primaries_keeps_both_copies(pair, opened_by):
    pair.open(on_source={"both": BATCH, "the target": []}.get(opened_by, [1]))
    pair.target.put(4, size=11)
    with pytest.raises(CommandRefusedError, match="1 keys are on both"):
        pair.resume()
    assert (pair.source.data[0, key(4)], pair.target.data[0, key(4)], 4 in pair.target.importing) == (10, 11, True)


def test_key_is_not_replaced_in_a_slot_that_the_target_already_serves(pair):
    pair.open(on_target=[1, 2, 3])
    pair.target.owners[4] = pair.target
    pair.source.before("MIGRATING", lambda: pair.target.put(4, size=11))
    pair.resume()
    assert (pair.source.data[0, key(4)], pair.target.data[0, key(4)]) == (10, 11)
    assert "on both" in pair.mover.warnings[0]


@pytest.mark.parametrize("assigned_on", [[], ["target"], ["target", "source"]])
def test_resumed_batch_is_finished_from_any_step(pair, assigned_on):
    pair.target.data[0, key(4)] = pair.source.data.pop((0, key(4)))
    pair.open([1, 2, 3] if "source" in assigned_on else BATCH, [1, 2, 3] if assigned_on else BATCH)
    for side in assigned_on:
        getattr(pair, side).owners[4] = pair.target
    pair.resume()
    assert (pair.state, len(pair.target.data), pair.losses, pair.sent("target MIGRATE")) == ("tttt", 4, [], [])


def test_keys_stay_on_a_target_that_has_begun_to_claim_slots_which_the_source_has_closed(pair):
    pair.target.data[0, key(4)] = pair.source.data.pop((0, key(4)))
    pair.open([], [1, 2, 3])
    pair.target.owners[4] = pair.target
    pair.resume()
    assert (pair.state, pair.sent("target MIGRATE")) == ("tttt", [])


@pytest.mark.parametrize("is_view_outdated", [False, True])
def test_keys_return_to_an_owner_that_has_closed_its_slots(pair, is_view_outdated):
    pair.open(on_source=[])
    pair.target.put(4, "moved")
    if is_view_outdated:
        del pair.target.owners[4]
    pair.resume()
    assert (pair.state, len(pair.source.data)) == ("ssss", 5)


def test_keys_that_cannot_return_do_not_take_a_slot_from_the_owner_that_serves_it(pair):
    pair.open(on_source=[])
    del pair.source.data[0, key(4)]
    pair.target.put(4, "moved", 1000)
    pair.source.info["maxmemory"] = 1000
    with pytest.raises(CommandRefusedError, match=r"memory limit.*stays open"):
        pair.resume()
    assert (len(pair.target.data), 4 in pair.target.importing) == (1, True)


def test_keys_that_clients_cannot_see_return_before_their_slot_opens(pair):
    pair.target.put(4, "hidden")
    on_target = []
    pair.source.before("MIGRATING", lambda: on_target.extend(pair.target.data))
    pair.move()
    assert (on_target, pair.state, len(pair.target.data)) == ([], "tttt", 5)


def test_interrupted_batch_that_cannot_move_is_closed_with_a_warning(pair):
    pair.open()
    pair.source.before("MIGRATE", FULL)
    pair.resume()
    assert (pair.state, ["OOM" in text for text in pair.mover.warnings]) == ("ssss", [True])


@pytest.mark.parametrize(
    ("viewer", "node", "epoch", "state"),
    [
        ("target", "source", 4, "oooo"),
        ("target", "third", 5, "oooo"),
        ("source", "third", 5, "oooo"),
        ("source", "third", 4, "tttt"),
        ("source", "third", 6, "tttt"),
        ("source", "replica", 5, "tttt"),
    ],
)
def test_target_claims_slots_only_if_the_epoch_of_the_source_is_known_and_unique(pair, viewer, node, epoch, state):
    other = Primary(node, 3, {}, [])
    other.primary = pair.source if node == "replica" else None
    getattr(pair, viewer).epochs[getattr(pair, node, other)] = epoch
    pair.fail("epoch" if state == "oooo" else "")
    assert pair.state == state


def test_target_without_a_link_to_the_source_does_not_claim_slots_with_an_old_epoch(pair):
    pair.target.epochs[pair.source], pair.target.unlinked = 4, {pair.source}
    pair.fail("epoch")
    assert pair.state == "oooo"


def test_keys_and_slots_wait_for_every_replica_of_the_target(pair):
    current, behind = pair.replicas = Primary("replica", 3, {}, []), Primary("replica", 4, {}, [])
    current.info["slave_repl_offset"], seen = 9, []

    def catch_up():
        behind.info["slave_repl_offset"] = pair.target.info["master_repl_offset"]

    def record():
        seen.append(behind.info.get("slave_repl_offset"))
        pair.target.info["master_repl_offset"] = 2
        behind.before("INFO", catch_up, skip=3)

    behind.before("INFO", catch_up, skip=3)
    pair.source.before("MIGRATE", record, skip=1)
    pair.target.before(" NODE ", record)
    pair.move()
    assert seen == [1, 2]


@pytest.mark.parametrize("fault", ["lags", "is down"])
def test_no_further_batch_opens_while_a_replica_of_the_target_lacks_the_keys(pair, fault, monkeypatch):
    monkeypatch.setattr(migration, "BATCH", 2)
    monkeypatch.setattr(key_mover, "_REPLICATION", 0.1)
    pair.replicas = (Primary("replica", 3, {}, []),)
    pair.replicas[0].before("INFO", disconnect, times=99 if fault == "is down" else 0)
    pair.move()
    assert pair.state == "sstt"


@pytest.mark.parametrize(
    ("slots", "fault", "is_error"),
    [
        ([0, *BATCH], lambda pair: setattr(pair.source, "primary", pair.target), False),
        ([0, *BATCH], lambda _pair: disconnect(), False),
        ([0, *BATCH], lambda _pair: disconnect(silent=True), True),
        (BATCH, lambda _pair: disconnect(), True),
        (BATCH, lambda _pair: "NOPERM no permissions", True),
    ],
    ids=["has become a replica", "disconnects as a new replica", "hangs", "disconnects", "refuses"],
)
def test_source_that_does_not_release_its_slots_fails_the_step_unless_it_has_lost_all(pair, slots, fault, is_error):
    pair.source.before(" NODE ", lambda: fault(pair))
    try:
        pair.move(slots)
    except NoReplyError as error:
        pair.mover.failure = str(error)
    assert (bool(pair.mover.failure), set(slots) <= set(pair.target.slots)) == (is_error, True)


@pytest.mark.usefixtures("_one_key_in_each_round")
@pytest.mark.parametrize(("skip", "is_accepted", "state"), [(1, False, "ssst"), (4, False, "tttt"), (1, True, "tttt")])
def test_evictions_stop_the_move_and_are_reported_unless_they_are_accepted(pair, skip, is_accepted, state):
    pair.accept_eviction = is_accepted
    pair.target.info["maxmemory"] = 1000
    pair.source.before("MIGRATE", lambda: pair.target.info.update(evicted_keys=3), skip=skip)
    pair.fail("" if is_accepted else "has evicted 3 keys")
    assert pair.state == state
    assert [("evicted 3 keys" in text, is_certain) for text, is_certain in pair.losses] == [(True, True)] * (
        not is_accepted
    )


@pytest.mark.parametrize(
    ("counters", "batch_fails", "cause", "is_certain"),
    [({}, False, "are missing", True), ({}, True, "OOM", True), ({"cmdstat_eval": "calls=1"}, False, "", False)],
    ids=["after a batch", "after a failed batch", "a client may have deleted them"],
)
def test_missing_keys_are_reported_and_stop_the_move_if_the_loss_is_certain(
    pair, counters, batch_fails, cause, is_certain
):
    pair.source.before("MIGRATE", lambda: pair.target.data.clear() or pair.target.info.update(counters), skip=2)
    pair.source.before("MIGRATE", FULL, skip=3, times=batch_fails)
    pair.fail(cause)
    assert bool(pair.mover.failure) == is_certain
    assert [(text.startswith("1 keys are missing"), certain) for text, certain in pair.losses] == [(True, is_certain)]


@pytest.mark.parametrize(
    ("earlier", "later", "is_certain"),
    [
        ({"expired_keys": 9}, {}, True),
        ({"cmdstat_del": "calls=9"}, {"cmdstat_del": "calls=10"}, False),
        ({"db0": "keys=0,expires=0,avg_ttl=0,subexpiry=1"}, {}, False),
    ],
    ids=["keys have expired", "keys were deleted", "a hash can expire with its fields"],
)
def test_removals_before_the_move_do_not_hide_missing_keys(pair, earlier, later, is_certain):
    pair.target.info.update(earlier)
    pair.source.before("MIGRATE", lambda: pair.target.data.clear() or pair.target.info.update(later), skip=4)
    pair.fail("are missing" if is_certain else "")
    assert [certain for _text, certain in pair.losses] == [is_certain]


def test_loss_of_a_key_that_an_earlier_run_has_moved_is_reported(pair):
    pair.open()
    pair.target.data[0, key(4)] = pair.source.data.pop((0, key(4)))
    pair.source.before("MIGRATE", pair.target.data.clear)
    with pytest.raises(CommandRefusedError, match="1 keys are missing"):
        pair.resume()


@pytest.mark.parametrize(("side", "expected"), [("target", "up to 4 keys"), ("source", "evicted 3 keys")])
def test_keys_at_risk_are_reported_if_a_primary_stops_responding_during_a_batch(pair, side, expected):
    def stop():
        pair.target.info["evicted_keys"], pair.target.latency = 3, 1
        getattr(pair, side).before("", disconnect, times=99)

    pair.source.before("MIGRATE", stop, skip=4)
    with pytest.raises(NoReplyError):
        pair.move()
    assert [(expected in text, is_certain) for text, is_certain in pair.losses] == [(True, False)]


def send_key(pair, size=10, access=ACCESS):
    """Send one key, and return the words of each MIGRATE command from its port on."""
    source, target = (MigrationEndpoint(server=one.as_server(), connection=one) for one in (pair.source, pair.target))
    transfer = KeyTransfer(source, target, source.server.report.lines[target.id], access)
    with pytest.raises(CommandRefusedError):
        virtual_time.run(transfer.send([Key(database=0, slot=1, name=key(1), size=size)]))
    return [line.split()[3:] for line in pair.sent("MIGRATE")]


@pytest.mark.parametrize(
    ("node_timeout", "size", "milliseconds"), [("4000", MIB - 1, 2000), ("", 10, 7500), ("4000", MIB, 60_000)]
)
def test_call_for_small_keys_ends_before_the_sender_is_flagged_as_failed(pair, node_timeout, size, milliseconds):
    pair.source.settings["cluster-node-timeout"] = node_timeout
    assert send_key(pair, size)[0][2] == str(milliseconds)


@pytest.mark.parametrize(
    ("tls", "tls_cluster", "settings", "port"),
    [
        pytest.param(False, "no", {}, 6379, id="no TLS"),
        pytest.param(True, "yes", {}, 6379, id="TLS between the nodes"),
        pytest.param(True, "no", {}, 7000, id="TLS only for clients"),
        pytest.param(True, "no", {"cluster-announce-port": "7001"}, 7001, id="an announced port"),
        pytest.param(True, None, {}, 6379, id="the plain port may be mapped to another server"),
    ],
)
def test_keys_are_sent_only_to_a_port_that_belongs_to_the_receiver(pair, tls, tls_cluster, settings, port):
    pair.source.routes.clear()
    pair.source.settings.update({"tls-cluster": tls_cluster} if tls_cluster else {})
    pair.target.info.update(tcp_port=7000)
    pair.target.settings.update(settings)
    assert [int(words[0]) for words in send_key(pair, access=ACCESS._replace(tls=tls))] == [port]


def test_one_call_has_at_most_a_hundred_small_keys_or_one_large_key_which_goes_first():
    keys = [Key(database=0, slot=1, name=b"%d" % number, size=MIB if number > 100 else 1) for number in range(103)]
    assert [len(call) for call in split_into_calls(keys)] == [1, 1, 100, 1]


@pytest.mark.parametrize(("password", "login"), [(None, []), ("secret", ["AUTH2", "default", "secret"])])
def test_sender_logs_in_to_the_receiver_only_if_the_driver_has_a_login(pair, password, login):
    assert send_key(pair, access=ACCESS._replace(password=password))[0][3:-2] == login


@pytest.mark.parametrize("error", [None, "NOPERM no permissions"])
def test_source_with_a_stray_key_gives_up_all_but_its_last_slots(pair, error):
    pair.source.put(5)
    pair.source.before("DBSIZE", lambda: error)
    pair.move([3, 4])
    pair.fail("target owns slot 5", [0, 1, 2])
    assert (pair.state, pair.source.primary) == ("oott", None)


def test_failed_batch_is_not_closed_by_giving_up_the_last_slots_of_a_source_with_a_stray_key(pair):
    pair.source.owners[0] = pair.target.owners[0] = pair.target
    pair.source.data = {}
    pair.source.put(5)
    pair.open()
    for slot in BATCH:
        pair.target.put(slot)
    pair.target.owners[4] = pair.target  # the source has not heard of this yet
    del pair.target.importing[4]
    pair.target.before("IMPORTING", "ERR refused")
    with pytest.raises(CommandRefusedError, match="could not be closed.*its last slots"):
        pair.resume()
    assert pair.source.slots == BATCH


def test_keys_of_a_source_that_has_just_become_a_replica_are_not_stray(pair):
    pair.source.put(5)
    pair.source.info["role"] = "slave"
    pair.move([0, *BATCH])
    assert (pair.state, pair.mover.failure) == ("tttt", "")
