# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The filter ``interruptible``, which makes Ctrl-C and SIGTERM stop the active runs instead of the playbook."""

from ..plugin_utils._runner.interruption import install_signal_handler


def interruptible(hosts: object) -> object:
    """Install the signal handler and return the hosts unchanged. See interruptible.yml."""
    install_signal_handler()
    return hosts


class FilterModule:
    def filters(self) -> dict[str, object]:
        return {"interruptible": interruptible}
