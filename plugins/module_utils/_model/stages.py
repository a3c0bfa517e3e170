# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The causes and remedies of the network stages at which a connection can fail, shared by all drivers.

The stages are name, route, port, TLS, login, identity and cluster. A finding reports the first one that failed.
"""

from .findings import Code

HOST_IS_UP = "the host is up"


def explain_network_failure(code: Code, is_host_up: bool = False) -> tuple[str, str]:
    """Return the cause and the remedy of a failed TCP connection. Either is empty if the evidence says it all.

    :param is_host_up: whether the run has had a reply from the same host, on another port or from another machine.
    """
    if code == Code.NAME_NOT_RESOLVED:
        return "", "correct the name, or add it to DNS or to the hosts file of the machine that connects"
    if code == Code.CONNECT_TIMEOUT and is_host_up:
        return f"{HOST_IS_UP}, so a firewall probably drops this port", "open it for the machine that connects"
    if code == Code.CONNECT_TIMEOUT:
        return "the host is down, or a firewall drops this port", ""
    if code == Code.NO_ROUTE and is_host_up:
        return f"{HOST_IS_UP}, so a route is missing or a firewall rejects this port", ""
    if code == Code.NO_ROUTE:
        return "the host is down, a route is missing, or a firewall rejects this port", ""
    return "", ""
