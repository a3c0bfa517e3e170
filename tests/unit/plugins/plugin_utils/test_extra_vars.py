# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the refusal of words in ``--extra-vars`` that Ansible drops."""

import pytest
from ansible import context
from ansible.parsing.splitter import parse_kv
from ansible.utils.context_objects import CLIArgs
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.extra_vars import describe_faulty_extra_vars

SHIPPED, OWN = "selfheal.cluster.pause", "site.yml"


@pytest.mark.parametrize(
    ("playbook", "texts", "advice"),
    [
        (SHIPPED, ["for=2 hours"], "for='A B'"),
        (SHIPPED, ["for='2 hours' why=upgrade"], None),
        (SHIPPED, ["token=s3cret s3cret=x s3cret"], "NAME='A B'"),
        (SHIPPED, ["for=2h", "vars.yml"], "-e @FILE"),
        (OWN, ["note=by hand", "schedule_interval=5 minutes"], "schedule_interval='A B'"),
        (OWN, ["note=by hand converge_remove=a b"], "converge_remove='A B'"),
        (OWN, ["schedule_interval=5m note=by hand"], None),
        (OWN, ["schedule_interval=5m", "loose"], None),
        (OWN, ["note=by hand", '{"note": "for=2 hours x"}', "@for=2 hours.yml"], None),
    ],
)
def test_dropped_words_are_refused_only_where_they_matter(monkeypatch, playbook, texts, advice):
    monkeypatch.setattr(context, "CLIARGS", CLIArgs({"args": [playbook], "extra_vars": texts}))
    problem = describe_faulty_extra_vars([name for text in texts for name in parse_kv(text)])
    assert advice in problem if advice else problem is None
    assert "s3cret" not in str(problem)
