# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the playbook ``converge`` write its rounds to the journal of a soak. Ansible's workers inherit that."""

import os
from pathlib import Path

from ansible import context
from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "soak_journal"
    CALLBACK_NEEDS_ENABLED = True

    def v2_playbook_on_start(self, playbook):
        if "selfheal.cluster.converge" not in context.CLIARGS["args"]:
            return
        from ansible_collections.selfheal.cluster.plugins.module_utils._loop import loop
        from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop_observer import current_observer
        from ansible_collections.selfheal.cluster.plugins.modules import membership

        from tests.soak.ordinary.journal import Journal
        from tests.soak.ordinary.recorder import Recorder

        recorder = Recorder(Journal(Path(os.environ["TEST_SOAK_JOURNAL"])))
        run_loop, converge = loop.run_loop, membership.converge

        def run_observed_loop(*arguments):
            current_observer.set(recorder)
            return run_loop(*arguments)

        loop.run_loop = run_observed_loop
        membership.converge = lambda *arguments: recorder.record_run(lambda: converge(*arguments))
