# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What runs by hand can know of installed schedules: their topologies, and on their own host, their states.

Only its user can read a schedule's state. Each schedule on a host therefore has a public record too, and a public
notice of each pause. The controller that installs a schedule elsewhere keeps a record in its own home.
"""

import hashlib
import json
import os
import socket
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Any, NamedTuple

SCHEDULES = "/etc/selfheal"
HOMES = "/var/lib/selfheal"
SCHEDULE_DIRECTORIES = (HOMES + "-{}/memory", HOMES + "/{}/.ansible/selfheal.cluster")
"""The state directories of the schedules that the role ``schedule`` installs for systemd and for cron."""
JOB_FILES = ("/etc/systemd/system/{}.service", "/etc/cron.d/{}")
"""The files that start a schedule. Without one, a directory in ``SCHEDULES`` may be the user's own."""
UNRECORDED = "has no usable record of its clusters, as if a release before 3.0 had installed it"
REINSTALL = "Install it again with the playbook selfheal.cluster.schedule"
_NOTICE_SUFFIX = ".pause"


class ScheduledCluster(NamedTuple):
    """What the installation has found out about one of a schedule's topologies. Unknown parts are empty.

    ``nodes``: the addresses of the listed nodes, if the list changes only with an edit.
    ``definition``, ``sources``: see ``PausedCluster``. The digest of the sources leaves out the kubeconfig.
    ``is_template``: whether the cluster file alone does not determine the sources.
    ``inventories``: for such a file, the labels of the other inventories.
    ``written``: the digest of a ``Definition``, which shows an edit of a template too.
    ``state``: the location of the state, if the topology sets ``memory``. ``paused_until``: a Unix time.
    ``folder``: if it does not, the name of its subdirectory in the schedule's state directory.
    """

    nodes: Mapping[str, str | None] = frozendict()
    driver: str = ""
    definition: str = ""
    sources: str = ""
    is_template: bool = False
    written: str = ""
    state: str = ""
    paused_until: float = 0.0
    inventories: Sequence[str] = ()
    folder: str = ""


class ScheduleRecord(NamedTuple):
    """An installed schedule.

    ``place``: its back end and its host or namespace, in words.
    ``topologies``: the names of its topologies. ``files``: the labels of the cluster files that it was installed from.
    ``clusters``: the fields of a ``ScheduledCluster`` for each topology.
    ``controller``: in a controller's own record, its host name.
    """

    name: str
    place: str
    topologies: Sequence[str]
    files: Sequence[str]
    clusters: Mapping[str, Mapping[str, Any]] = frozendict()
    controller: str = ""

    @property
    def is_complete(self) -> bool:
        """Whether each topology's cluster is described, as it must be in the record on a host."""
        return self.clusters.keys() >= set(self.topologies)

    def describe(self, topology: str) -> ScheduledCluster:
        """Return what is known about a topology, without the fields of later releases."""
        stored = self.clusters.get(topology, {})
        return ScheduledCluster(**{key: stored[key] for key in ScheduledCluster._fields if key in stored})


def ansible_home() -> str:
    return os.environ.get("ANSIBLE_HOME") or "~/.ansible"


def list_schedules() -> list[str]:
    """Return the names of the schedules on this host."""
    try:
        return sorted(entry.name for entry in list(os.scandir(SCHEDULES)) if entry.is_dir())
    except OSError:
        return []


def list_state_directories(schedule: str) -> list[str]:
    return [pattern.format(schedule) for pattern in SCHEDULE_DIRECTORIES]


def find_state_directory(schedule: str) -> str | None:
    """Return the schedule's state directory. The role creates only the home above it, and the first run the rest."""
    directories = list_state_directories(schedule)
    homes = (pattern.partition("{}")[0] + schedule for pattern in SCHEDULE_DIRECTORIES)
    with_home = (one for one, home in zip(directories, homes, strict=True) if os.path.isdir(home))
    return next(filter(os.path.isdir, directories), None) or next(with_home, None)


def notice_directory(schedule: str) -> Path:
    return Path(f"{SCHEDULES}-{schedule}.pauses")


def list_places_of_pauses(schedule: str) -> list[str]:
    """Return the directories whose states and notices the runs of a schedule on this host always read."""
    return [str(notice_directory(schedule)), *list_state_directories(schedule)]


def public_record_path(schedule: str) -> Path:
    return Path(f"{SCHEDULES}-{schedule}.json")


def read_public_record(schedule: str) -> ScheduleRecord | None:
    """Return the record of a schedule on this host, or None if it has no usable record."""
    record = _read_record(public_record_path(schedule))
    return record if record and record.is_complete else None


def list_unrecorded_schedules() -> list[str]:
    """Return the schedules on this host that have a job but no usable record, so that their clusters are unknown."""
    with_job = (name for name in list_schedules() if any(_may_be_our_job(one.format(name)) for one in JOB_FILES))
    return [name for name in with_job if not read_public_record(name)]


def _may_be_our_job(path: str) -> bool:
    """Return True unless the file is missing, or lacks the role's name, which every release writes into a comment."""
    with suppress(OSError):
        return b"selfheal.cluster.schedule" in Path(path).read_bytes()
    return os.path.exists(path)


def list_notices(schedule: str) -> list[Path]:
    """Return the notices of pauses that a schedule on this host has. Each is a state that has only its pause."""
    with suppress(OSError):
        return sorted(filter(Path.is_file, notice_directory(schedule).glob(f"*{_NOTICE_SUFFIX}")))
    return []


def notice_path(schedule: str, location: str) -> Path:
    """Return the file for the notice of the pause in the state at ``location``."""
    return notice_directory(schedule) / f"{_digest(location)}{_NOTICE_SUFFIX}"


def record_path(record: ScheduleRecord) -> Path:
    """Return the file in which this controller keeps the record. Two Kubernetes clusters may have equal places."""
    return _records_directory() / f"{record.name}-{_digest(record.place)}-{_digest(str(sorted(record.files)))}.json"


def list_records_of_other_places() -> Iterator[tuple[Path, ScheduleRecord]]:
    """Yield the records of the schedules that this user has installed, except those on this host."""
    with suppress(OSError):
        for path in sorted(_records_directory().glob("*.json")):
            record = _read_record(path)
            here = record and read_public_record(record.name)
            if record and not (here and here.place == record.place):
                yield path, record


def describe_local_schedule(schedule: str) -> str:
    return f"the schedule {schedule!r} on {socket.gethostname()}"


def _records_directory() -> Path:
    return Path(os.path.expanduser(ansible_home()), "selfheal.schedules")


def _read_record(path: Path) -> ScheduleRecord | None:
    try:
        return parse_record(path.read_bytes())
    except OSError, ValueError:
        return None


@lru_cache(maxsize=8)  # each topology of a fleet reads the record
def parse_record(content: bytes) -> ScheduleRecord | None:
    """Return the record in a file's or an annotation's content, or None if it is malformed."""
    try:
        stored = json.loads(content)
        return ScheduleRecord(**{field: stored[field] for field in ScheduleRecord._fields if field in stored})
    except ValueError, TypeError:
        return None


def _digest(text: str) -> str:
    return hashlib.sha256(os.fsencode(text)).hexdigest()[:16]
