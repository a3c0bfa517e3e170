# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress of the playbook ``rolling``: its table, its AWX artifacts, and how to resume it."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate, zip_longest
from typing import Any

from ...module_utils._io.awx_job import AwxJob
from ...module_utils._io.text import make_printable
from ...module_utils._model.names import abbreviate_names, natural_sorted
from ...module_utils._model.reasons import Reason
lazy from ...module_utils._model.messages.renderer import format_option

type Result = Mapping[str, Any]
_HEADINGS = ("MEMBER", "HOST", "RESTARTED", "VERSION", "WAIT TO STOP", "WAIT TO RETURN", "OUTCOME")
_NOT_STARTED = "not started"
_DONE = "done"
_NOTHING: Result = {}


class RollingProgress:
    """A rolling run so far.

    :param plan: the result of the step ``plan``.
    :param visits: one entry for each step that has begun. ``begin`` and ``end`` are the results of the module
        ``maintenance``, and ``undo`` is its result for a maintenance that was ended without any task. ``started`` is
        set once a task may have run, ``unreachable`` is why the host failed before that, and ``failure`` is set if a
        task failed. ``changes`` is the result of ``count_changes`` before the tasks, and ``changed`` whether it rose.
    """

    def __init__(self, plan: Result, visits: Sequence[Result], check_mode: bool, awx: AwxJob | None = None) -> None:
        self._plan, self._awx = plan, awx
        self._steps = plan["steps"]
        self._visits = visits
        self._check_mode = check_mode
        self._finished = sum(_describe_outcome(visit, False) == _DONE for visit in visits)
        self._names = list(accumulate(visits, _follow_renames, initial=_NOTHING))  # before each visit, and at the end

    def current_name(self, name: str) -> str:
        """Return the name of a member of the plan, which may have changed with a restart."""
        return str(self._names[-1].get(name, name))

    def rows(self) -> list[dict[str, Any]]:
        """Return what is known about each member. Unknown values are None."""
        rows = []
        for step, visit, names in zip_longest(self._steps, self._visits, self._names[:-1], fillvalue=_NOTHING):
            outcome = _describe_outcome(visit, self._check_mode) if visit else _NOT_STARTED
            for name in (member["name"] for member in step["members"]):
                rows.append(self._build_row(name, step["host"], outcome, visit, names.get(name, name)))
        left_out = self._plan["left_out"]
        return rows + [self._build_row(name, None, left_out[name], {}, name) for name in natural_sorted(left_out)]

    def describe_pending_restarts(self) -> Iterator[str]:
        """Yield a message for the changed settings that members did not use after their tasks."""
        pending: dict[str, list[str]] = {}
        for row in self.rows():
            pending.setdefault(row["pending_restart"], []).append(row["name"])
        for text in filter(None, pending):
            yield make_printable(f"a restart of {abbreviate_names(pending[text])} is still pending: {text}")

    def describe_first_wait(self) -> str:
        """Return why the first member that a real run would wait for may not stop, or an empty string."""
        for step, visit in zip(self._steps, self._visits if self._check_mode else (), strict=False):
            if details := [one["detail"] for one in visit["begin"].get("reasons", ())]:
                return f"{step['name']} may not stop now: {'; '.join(details)}"
        return ""

    def is_maintenance_unused(self) -> bool:
        """Return True if no task can have run on the current host: not for another member, nor in an earlier run."""
        visit = self._visits[-1]
        begin = visit["begin"]
        if self._check_mode or visit.get("started") or begin.get("failed"):
            return False
        *earlier, host = (step["host"] for step in self._steps[: len(self._visits)])
        is_new = "record" in begin["operations"] or not begin["until"]
        is_resumed = any(one["name"] in self._plan["resumed"] for one in begin["members"])
        return is_new and not is_resumed and host not in earlier

    def notes(self) -> Iterator[str]:
        """Yield the messages below the table: why the run has stopped or would wait, and how to resume it."""
        yield from filter(None, [self.describe_first_wait()])
        if any("hand_over" in (visit.get("end") or {}).get("operations", ()) for visit in self._visits):
            yield "After the last member, the run asked former primaries to take over again, to spread the primaries"
        if self._finished == len(self._steps):
            return
        step, visit = self._steps[self._finished], self._current_visit
        if visit.get("unreachable"):
            yield f"the host {step['host']} is unreachable: {visit['unreachable']}"
        results = (visit.get(key) or {} for key in ("begin", "end", "undo"))
        yield from (str(one.get("msg")) for one in results if one.get("failed"))
        # An unreachable host ends the run before a failure is recorded.
        is_unfinished = visit.get("started") and not (visit.get("end") or visit.get("failure"))
        if (is_unfinished or visit.get("unreachable")) and step["name"] in self._plan.get("without_host", ()):
            yield self._plan["host_advice"]
        yield self.describe_stop()

    def table(self) -> Iterator[str]:
        cells = [_format_row(row) for row in self.rows()]
        widths = [max(map(len, column)) for column in zip(_HEADINGS, *cells, strict=True)]
        for row in (_HEADINGS, *cells):
            yield "  ".join(map(str.ljust, row, widths, strict=True)).rstrip()

    def resume_option(self) -> str:
        """Return the argument that makes a new run skip the members that are done. It is empty if there are none."""
        done = [self.current_name(step["name"]) for step in self._steps[: self._finished]]
        names = [*self._plan["skip"], *done]
        if not names:
            return ""
        skip = ",".join(names)
        return f"rolling_skip={skip}" if self._awx else format_option({"rolling_skip": skip})

    def summarize_stop(self) -> str:
        """Return where the run has stopped, in a few words."""
        if self._finished == len(self._steps):
            return "the rolling run failed after its last member"
        name, visit = self.current_name(self._steps[self._finished]["name"]), self._current_visit
        outcome = _describe_outcome(visit, False) if visit else _NOT_STARTED
        return make_printable(f"the rolling run stopped at {name} ({outcome})")

    def describe_stop(self) -> str:
        """Describe where the run has stopped, and how to resume it. The text is empty if all steps are done."""
        if self._finished == len(self._steps):
            return ""
        name, visit = self.current_name(self._steps[self._finished]["name"]), self._current_visit
        undo = visit.get("undo")
        last = visit.get("end") or visit.get("begin") or {}
        until = None if self._check_mode else last.get("until")
        state = f"{name} stays in maintenance until {until}. " if until else ""
        if undo and not undo.get("failed"):
            names = abbreviate_names(one["name"] for one in undo["members"])
            state, until = f"No task has run for {name}, so the maintenance of {names} has ended. ", None
        again, options = "run the same command again", [self.resume_option()]
        if job := self._awx:
            again = f'launch the template "{job.template}" again' if job.template else "launch its template again"
            # The next job runs in another container, from where it cannot see that this job has ended.
            options.append("rolling_take_over=true (choose true to continue the maintenance)" if until else "")
        given = " and ".join(filter(None, options))
        if given and job and not job.templates:
            given += '. The template needs a survey or "Prompt on launch" for variables'
        return make_printable(
            f"{self.summarize_stop()}. {state}To resume, fix the cause and {again}{given and f' with {given}'}"
        )

    @property
    def _current_visit(self) -> Result:
        return self._visits[self._finished] if self._finished < len(self._visits) else {}

    def _build_row(self, name: str, host: str | None, outcome: str, visit: Result, name_then: str) -> dict[str, Any]:
        begin, end = visit.get("begin") or {}, {} if self._check_mode else visit.get("end") or {}
        before, after = _member_in(begin, name_then, "name"), _member_in(end, name_then)
        is_known = before.get("run_id") and after.get("run_id")
        return {
            "name": name,
            "new_name": after["name"] if after.get("name", name) != name else None,
            "host": host,
            "restarted": before["run_id"] != after["run_id"] if is_known else None,
            "version_before": before.get("version"),
            "version_after": after.get("version"),
            "wait_to_stop": begin.get("waited"),
            "wait_to_return": end.get("waited"),
            "pending_restart": after.get("pending_restart"),
            "outcome": "restart still pending" if outcome == _DONE and after.get("pending_restart") else outcome,
        }


def _follow_renames(names: Result, visit: Result) -> Result:
    """Return the current name of each renamed member, by its name in the plan."""
    returned = (visit.get("end") or {}).get("members", ())
    new = {one["previous_name"]: one["name"] for one in returned if one["previous_name"] != one["name"]}
    return {**new, **{first: new.get(name, name) for first, name in names.items()}}


def _member_in(result: Result | None, name: str, key: str = "previous_name") -> Result:
    return next((one for one in (result or {}).get("members", ()) if one[key] == name), {})


def _format_row(row: Result) -> tuple[str, ...]:
    versions = dict.fromkeys(filter(None, (row["version_before"], row["version_after"])))
    cells = (
        " -> ".join(filter(None, (row["name"], row["new_name"]))),
        row["host"],
        {True: "yes", False: "no", None: None}[row["restarted"]],
        " -> ".join(versions),
        *(None if seconds is None else f"{seconds:.1f} s" for seconds in (row["wait_to_stop"], row["wait_to_return"])),
        row["outcome"],
    )
    return tuple(make_printable(cell or "-") for cell in cells)


def _describe_outcome(visit: Result, check_mode: bool) -> str:
    begin, end = visit["begin"], visit.get("end")
    if begin.get("failed"):
        return "not stopped"
    if visit.get("unreachable"):
        return "host unreachable"
    if not end:
        return "the tasks failed" if visit.get("failure") else "the tasks did not finish"
    if end.get("failed") and "clear" not in end.get("operations", ()):  # a hand-back can be interrupted after that
        is_outage = any(one["reason"] == Reason.NO_QUORUM for one in end.get("reasons", ()))
        return "not back, cluster down" if is_outage else "not back"
    if not check_mode:
        return _DONE
    codes = dict.fromkeys(one["reason"] for one in begin.get("reasons", ()))
    return f"would wait: {', '.join(codes)}" if codes else "may stop now"
