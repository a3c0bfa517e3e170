# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Few examples of each property in ``make test``, all of them in ``ansible-test units``, which is one of the gates."""

from hypothesis import HealthCheck, settings

# How fast a busy machine makes examples says nothing about the code.
settings.register_profile("busy", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.register_profile("brief", settings.get_profile("busy"), max_examples=25)
settings.load_profile("busy")
