---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - A failed connection names the first stage that failed and the two machines. After a failed connect or join, Erlang,
    ejabberd and RabbitMQ nodes test the host name, the port, TLS, the peer's name and the cookie between them.
  - A TLS error names the option to set, in every driver and for the Kubernetes API.
bugfixes:
  - erlang driver - a connect between nodes that cannot resolve each other is no longer blamed on the cookie.
  - rabbitmq driver - a node that a member cannot call is no longer reported as having joined a cluster.
  - A wrong cookie with ``transport=port_forward`` is reported as a wrong cookie, not as a failed port-forward.
