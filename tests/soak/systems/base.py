# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a soak needs to know about a clustered system. Each other file in this package describes one system."""

import random
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any, NamedTuple

from tests.soak.network import Network
from tests.soak.server import Server

type Result = Mapping[str, Any]
"""The result of the module ``membership``, with its warnings."""
type Options = dict[str, dict[str, Any]]
"""The ``config``, ``driver_config`` and ``policy`` of a topology."""
type VotingGroups = Mapping[str, frozenset[str]]
"""The addresses of the voters of each group that needs a majority. The group MEMBERS is the cluster itself."""
MEMBERS = "members"


class Job(NamedTuple):
    """The change of members since the cluster was last whole. Runs may have done any part of it.

    ``staying``: the listed members that have their data. ``joining``: the listed servers that are new or were wiped.
    ``leaving``: the servers that are no longer listed, running or not.
    """

    staying: Sequence[Server]
    joining: Sequence[Server]
    leaving: Sequence[Server]


class System(ABC):
    """``fewest_servers``, ``most_servers``: how many servers the source lists at first, and at most.
    ``detection_time``: the seconds that a server needs to notice an unresponsive peer.
    ``sees_partitions_at_once``: False if the driver learns of a partition only after ``detection_time``.
    ``recovery_time``: the seconds for the cluster to become whole after the faults have ended.
    ``package``: the package of conda-forge that has the servers, if they are not installed on the machine.
    ``stores_data``: False if there is nothing for the client to write to.
    ``write_interval``: the seconds between two appends through one server.
    ``rebalances``: whether the system has slots, and the runs of this seed balance them.
    ``settings``: the server settings and policies that the seed has chosen."""

    driver: str
    package = ""
    fewest_servers = 3
    most_servers: int
    detection_time: float
    sees_partitions_at_once = True
    recovery_time = 240.0
    stores_data = True
    write_interval = 0.3
    rebalances = False

    def __init__(self, seed: int) -> None:
        self.settings = self.choose_settings(random.Random(f"settings {seed}"))

    def choose_settings(self, rng: random.Random) -> dict[str, str]:
        """Choose the settings of one seed."""
        return {}

    def before_fault(self, fault: str, servers: Sequence[Server]) -> None:  # noqa: B027 - it is optional
        """Prepare for a step other than ``recover``, for example by checking data that need not survive the fault."""

    def notice_faults(self, servers: Sequence[Server]) -> None:
        """Return once the servers have noticed which peers do not respond."""
        time.sleep(self.detection_time)

    def watch(self, listed: Sequence[Server], servers: Sequence[Server], network: Network) -> Callable[[], str]:
        """Record what the next run must preserve. Return a function that describes the harm since then, if any."""
        return lambda: ""

    def follow_stop_advice(self, refusal: str, servers: Sequence[Server]) -> Iterator[str]:
        """Do what the module ``maintenance`` advises when it refuses a stop. Yield each action."""
        yield from ()

    def intervene(self, kind: str, job: Job) -> Iterator[str]:
        """Do one of ``INTERVENTIONS`` with the vendor's commands, and yield each command that succeeded.

        The network works, and the processes of the staying servers run, but they may not be ready yet. The operator
        must lose no data and no quorum. :meth:`watch` checks that later runs keep the operator's work.
        """
        yield from ()

    def tolerated_failures(self, listed: Sequence[Server]) -> Mapping[str, int]:
        """Read from the servers how many of them may fail, for the cluster and for each part, such as a queue."""
        return {}

    @abstractmethod
    def options(self) -> Options:
        """Return the options that this system adds to the soak's topology."""

    @abstractmethod
    def start_first(self, servers: Sequence[Server]) -> None:
        """Start the first servers. The controller runs until they are whole."""

    def create_data(self, server: Server) -> list[str]:
        """Create what the client writes to. Return the elements that it has from the start."""
        return []

    def unbalance(self, kind: str, listed: Sequence[Server]) -> None:
        """Unbalance the slots of a whole cluster in one of the ways of ``UNBALANCINGS``."""
        raise NotImplementedError("this system has no slots")

    @abstractmethod
    def boot(self, server: Server) -> None:
        """Do what the server's service manager does at boot. The disk may be empty."""

    @abstractmethod
    def after_run(self, result: Result, listed: Sequence[Server]) -> None:
        """Do what the topology's hooks would do after each run, such as starting a member that was added."""

    @abstractmethod
    def apply_remedies(self, result: Result, servers: Sequence[Server], options: Options) -> Iterator[str]:
        """Act as an operator who does what the messages of a run advise, and nothing else. Yield each action.

        :param servers: the listed servers, and those that were unlisted since the cluster was last whole.
        :param options: the options of the next runs, which a remedy may change until the cluster is whole.
        """

    @abstractmethod
    def voting_groups(self, server: Server) -> VotingGroups:
        """Return the groups as this server has stored them; none if it does not respond or has no cluster's data."""

    @abstractmethod
    def health_problem(self, listed: Sequence[Server]) -> str:
        """Return why the system's own tools do not show a healthy cluster of exactly these servers, or ``""``."""

    def writer(self, server: Server) -> AbstractContextManager[Callable[[str], None]]:
        """Connect to a server, and give a function that appends an element. It raises unless that is acknowledged."""
        raise NotImplementedError

    def stored_lists(self, server: Server) -> Iterable[Sequence[str]]:
        """Return all elements that the cluster has kept, in the lists whose order it guarantees."""
        raise NotImplementedError


def spare_votes(working: int, voters: int) -> int:
    """Return how many of a group's working voters may fail before it loses its majority."""
    return working - (voters // 2 + 1)


def messages_of(result: Result) -> str:
    """Return all text that a run shows to the operator."""
    return "\n".join([result.get("msg", ""), *result["warnings"]])
