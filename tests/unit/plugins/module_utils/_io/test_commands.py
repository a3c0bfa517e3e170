# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a run of a playbook is printed where no command line can start it."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.awx_job import AwxJob
from ansible_collections.selfheal.cluster.plugins.module_utils._io.commands import renderer_for
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding

TEMPLATES = {"converge": "heal", "remove": "heal remove"}


@pytest.mark.parametrize(
    ("context", "instruction"),
    [
        (RunContext(), 'the module membership once with remove: ["a@h", "b@h"]'),
        (RunContext(awx=AwxJob("7", templates=TEMPLATES)), '"heal remove" with the limit chat and the members a@h,b@h'),
    ],
)
def test_removal_names_the_option_or_the_workflow(context, instruction):
    finding = Finding.from_template("planner.prune_off", nodes=("a@h", "b@h"))
    assert instruction in renderer_for(context, "chat").step(finding)


@pytest.mark.parametrize("name", ["a{{ x }}@h", "a b=c@h"])
def test_name_that_ansible_would_evaluate_or_split_gets_no_command(name):
    finding = Finding.from_template("planner.prune_off", nodes=(name,))
    assert renderer_for(RunContext(command="ansible-playbook"), "chat").next_step(finding) is None
