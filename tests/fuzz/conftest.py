# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Hypothesis profile for fuzzing: short and seeded in ``make test``, long and random in ``make fuzz``."""

import os

from hypothesis import HealthCheck, settings

_DEFAULT_EXAMPLES = 300

settings.register_profile(
    "fuzz",
    max_examples=int(os.environ.get("FUZZ_EXAMPLES", _DEFAULT_EXAMPLES)),
    deadline=None,  # the test limits CPU time, which a busy machine does not inflate
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large],
    print_blob=True,
)
