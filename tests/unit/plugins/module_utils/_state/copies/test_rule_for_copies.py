# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule for copies as one table: whatever the history of a written list, a running member leaves only by name.

Each case lets node 4 join, and returns a checkout whose list omits that node. In ``KEEPS``, the checkout is
old. In ``REMOVES``, the user wants the node to leave. A run cannot tell them apart.
"""

import shutil

import pytest

from tests.harness.simulation.runs import pruned, refusals

from ..._planner.plans import name, names
from .site import FILE, FIVE, FOUR, THREE, Site, listing

VARIABLES = "group_vars/web.yml"


def add_on_main(site):
    site.by_hand(site.laptop.commit(listing(FOUR)).push())
    return site.laptop


def add_on_a_branch(site):
    site.by_hand(site.laptop.switch("four", "main").commit(listing(FOUR)))
    return site.laptop


def add_without_a_commit(site):
    site.by_hand(site.laptop.commit({VARIABLES: "a: 0"}).push().write(listing(FOUR)))
    return site.laptop


def older_branch(site):
    return add_on_main(site).switch("old", site.first)


def squash_merge(site, nodes=FOUR):
    """Return another checkout, which has pushed the branch's change as a new commit."""
    add_on_a_branch(site)
    return site.origin.clone().commit(listing(nodes)).push()


def rebase(site):
    site.by_hand(site.laptop.commit(listing(FOUR)))
    site.origin.clone().commit({"README": "1"}).push()
    return site.laptop.pull().push()


def older_branch_with_uncommitted_variables_on_both_sides(site):
    site.by_hand(site.laptop.commit(listing(FOUR)).push().write({VARIABLES: "a: 1"}))
    return site.laptop.switch("old", site.first)


def older_branch_after_a_stash(site):
    add_without_a_commit(site).git("stash")
    return site.laptop.switch("old", site.first).commit({VARIABLES: "a: 1"})


def local_main_after_a_squash_merge(site, is_installed=False, is_fetched=False):
    merged = squash_merge(site)
    if is_installed:
        site.install(merged)
    if is_fetched:
        site.laptop.git("fetch")
    return site.laptop.switch("main")


def local_main_that_had_other_commits_before_the_squash_merge(site):
    add_on_a_branch(site)
    other = site.origin.clone().commit({VARIABLES: "a: 1"}).push()
    site.laptop.switch("main").pull()
    other.commit(listing(FOUR)).push()
    return site.laptop


def retried_job(site):
    add_on_main(site)
    return site.origin.clone(commit=site.first)


def retried_job_of_a_branch_that_main_has_merged(site):
    branch = older_branch(site).commit({VARIABLES: "a: 1"}).head
    site.laptop.switch("main").git("merge", "--no-edit", "old")
    site.laptop.push().git("checkout", branch)
    return site.laptop


def colleague_who_edits_main_without_the_branch(site):
    add_on_a_branch(site)
    return site.origin.clone().commit(listing(FIVE)).push()


def colleague_who_edits_the_base_of_an_uncommitted_list(site):
    add_without_a_commit(site)
    return site.origin.clone().write(listing(FIVE))


def own_main_with_a_colleagues_edit(site):
    colleague_who_edits_main_without_the_branch(site)
    return site.laptop.switch("main").pull()


def main_that_was_not_pulled_after_a_merge_commit(site):
    add_on_a_branch(site).git("push", "origin", "four")
    stale = site.origin.clone().commit({FILE: f"{listing(THREE)[FILE]} "}).push()
    forge = site.origin.clone()
    forge.git("merge", "--no-edit", "--strategy-option=theirs", "origin/four")
    forge.push()
    site.laptop.git("fetch")
    site.by_hand(site.laptop)
    return stale


def older_branch_after_a_run_before_the_commit(site, is_pushed):
    site.by_hand(site.laptop.write(listing(FOUR)))
    site.laptop.commit({})
    return (site.laptop.push() if is_pushed else site.laptop).switch("old", site.first)


def revert_with_another_name_for_the_remote(site):
    revert(squash_merge(site))
    site.laptop.switch("main").pull().git("remote", "rename", "origin", "upstream")
    return site.laptop


def main_after_a_run_from_a_later_branch(site):
    add_on_main(site)
    colleague = site.origin.clone()
    revert(site.laptop)
    site.by_hand(colleague.switch("variables", "main").commit({VARIABLES: "a: 1"}))
    return site.laptop


def edit_after_an_undone_mistake(site):
    assert not site.by_hand(add_on_main(site).commit(listing(FOUR | names(9))))["changed"]
    site.laptop.git("reset", "--hard", "HEAD~")
    return site.laptop.commit(listing(FIVE))


def edit_without_git(site):
    shutil.rmtree(site.laptop.path / ".git")
    site.by_hand(site.laptop.write(listing(FOUR)))
    return site.laptop.write(listing(THREE))


def edit_in_a_checkout_that_has_only_pulled(site):
    add_on_main(site)
    return site.origin.clone().write(listing(THREE))


def edit_after_a_shallow_job_of_a_later_commit(site):
    site.laptop.commit(listing(FOUR)).commit({"README": "1"}).push()
    site.install(site.origin.clone(depth=1))
    return site.laptop.write(listing(THREE))


def edit_on_a_branch_that_lacks_later_variables(site):
    start = add_on_main(site).head
    site.install(site.laptop.commit({VARIABLES: "a: 1"}).push())
    return site.laptop.switch("edit", start).commit(listing(THREE - {name(3)}))


def rewritten_main(site):
    add_on_main(site).git("reset", "--hard", site.first)
    site.laptop.commit({FILE: f"{listing(THREE)[FILE]} "}).git("push", "--force", "origin", "main")
    return site.laptop


def revert(checkout, back=0):
    checkout.git("revert", "--no-edit", f"HEAD~{back}")
    return checkout.push()


def in_ci(site, pushed, depth=0):
    assert (fresh := site.origin.clone(depth)).head == pushed.head
    return fresh


def revert_of_an_installed_squash_merge(site):
    site.install(in_ci(site, merged := squash_merge(site), depth=1))
    return in_ci(site, revert(merged), depth=1)


KEEPS = {
    "an older branch": older_branch,
    "an older branch with a newer commit": lambda site: older_branch(site).commit({VARIABLES: "a: 1"}),
    "an older branch with an edited list": lambda site: older_branch(site).commit(listing(FIVE)),
    "an older branch with uncommitted variables": lambda site: older_branch(site).write({VARIABLES: "a: 1"}),
    "an older branch with an uncommitted list": lambda site: older_branch(site).write(listing(FIVE)),
    "an older branch with 250 commits": lambda site: older_branch(site).commit_often(250, VARIABLES),
    "an older branch, and uncommitted variables throughout": older_branch_with_uncommitted_variables_on_both_sides,
    "an older branch after a stash": older_branch_after_a_stash,
    "an older branch with a run before the commit": lambda site: older_branch_after_a_run_before_the_commit(
        site, True
    ).commit(listing(FIVE)),
    "an older branch, and no push": lambda site: older_branch_after_a_run_before_the_commit(site, False),
    "a main that was not pulled after a merge commit": main_that_was_not_pulled_after_a_merge_commit,
    "the own main with a colleague's edit": own_main_with_a_colleagues_edit,
    "a local main after a squash merge": local_main_after_a_squash_merge,
    "that has only fetched": lambda site: local_main_after_a_squash_merge(site, is_fetched=True),
    "that CI has installed": lambda site: local_main_after_a_squash_merge(site, is_installed=True),
    "with a newer commit": lambda site: local_main_after_a_squash_merge(site).commit({VARIABLES: "a: 1"}),
    "that had other commits before": local_main_that_had_other_commits_before_the_squash_merge,
    "a retried job": retried_job,
    "a retried job of a merged branch": retried_job_of_a_branch_that_main_has_merged,
    "a colleague's edit of main beside the branch": colleague_who_edits_main_without_the_branch,
    "a colleague's edit beside an uncommitted list": colleague_who_edits_the_base_of_an_uncommitted_list,
}
REMOVES = {
    "a committed edit": lambda site: add_on_main(site).commit(listing(THREE)),
    "an uncommitted edit": lambda site: add_on_main(site).write(listing(THREE)),
    "an edit on the same branch": lambda site: add_on_a_branch(site).commit(listing(THREE)),
    "an edit after 250 other commits": lambda site: (
        add_on_main(site).commit_often(250, "README").commit(listing(THREE))
    ),
    "an edit of an uncommitted list": lambda site: add_without_a_commit(site).write(listing(THREE)),
    "a committed edit of an uncommitted list": lambda site: add_without_a_commit(site).commit(listing(FIVE)),
    "an edit without git": edit_without_git,
    "an edit in a checkout that has only pulled": edit_in_a_checkout_that_has_only_pulled,
    "an edit after a shallow job": edit_after_a_shallow_job_of_a_later_commit,
    "an edit on a branch that lacks later variables": edit_on_a_branch_that_lacks_later_variables,
    "a revert": lambda site: revert(add_on_main(site)),
    "a revert after a rebase": lambda site: revert(rebase(site)),
    "a revert after a rebase, from CI": lambda site: in_ci(site, revert(rebase(site))),
    "a revert after a squash merge, from CI": lambda site: in_ci(site, revert(squash_merge(site))),
    "a revert after a squash merge, from shallow CI": revert_of_an_installed_squash_merge,
    "a revert with another name for the remote": revert_with_another_name_for_the_remote,
    "a revert, and then a run from a later branch": main_after_a_run_from_a_later_branch,
    "an edit after an undone mistake": edit_after_an_undone_mistake,
    "a rewritten main": rewritten_main,
    "a new commit from CI": lambda site: in_ci(site, revert(add_on_main(site))),
    "a new commit from shallow CI": lambda site: in_ci(site, revert(add_on_main(site).commit_often(3, "README"), 3), 1),
}
"""``test_project_copies.py`` has the live sources and the schedule's old copy."""


@pytest.mark.parametrize("run", [Site.by_hand, Site.install])
@pytest.mark.parametrize("case", KEEPS)
def test_old_checkout_keeps_the_running_member(tmp_path, case, run):
    site = Site(tmp_path)
    checkout = KEEPS[case](site)
    for _run in range(2):
        result = run(site, checkout)
        assert (pruned(result), name(4) in refusals(result)) == ([], True)


@pytest.mark.parametrize("case", REMOVES)
def test_member_leaves_by_the_printed_name(tmp_path, case):
    site = Site(tmp_path)
    refused = site.by_hand(checkout := REMOVES[case](site))
    assert (pruned(refused), refusals(refused)[name(4)]) == ([], "prune_live")
    result = site.by_hand(checkout, remove=refused["removable"])
    assert (name(4) in pruned(result), result["verdict"]) == (True, "whole")
