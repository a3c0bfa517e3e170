#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``report_files``, which writes the status page and the metrics."""

DOCUMENTATION = r"""
module: report_files
short_description: Write the state of clusters as an HTML page and as Prometheus metrics
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Writes a page that shows each cluster, and a file of metrics for the node exporter's textfile collector, from
    results of M(selfheal.cluster.membership_info) and M(selfheal.cluster.membership).
  - The role P(selfheal.cluster.report#role) calls it with the results of all topologies of a play.
  - The page loads no external resources and runs no scripts. All data in it is escaped.
  - It runs on the controller as the user who runs Ansible, without a connection and without C(become).
extends_documentation_fragment:
  - selfheal.cluster.attributes
options:
  results:
    description:
      - The module results, keyed by topology name. An empty result, or the result of a failed task, is shown as a
        failure.
      - The default is each result that the role P(selfheal.cluster.converge#role) has left on the play's hosts.
    type: dict
  failures:
    description:
      - The error messages of failed runs, keyed by topology name. Use it if a result does not contain its own error
        message. The default is C(converge_failure) of the play's hosts.
    type: dict
  page:
    description:
      - The file for the page. O(page) or O(metrics) is required.
    type: path
  metrics:
    description:
      - The file for the metrics. The collector reads files whose names end in C(.prom).
    type: path
  title:
    description:
      - The title of the page.
    type: str
    default: Clusters
  refresh:
    description:
      - How often a browser reloads the page. V(0) turns reloading off.
    type: str
    default: "0"
  mode:
    description:
      - The permissions of both files, as an octal number in quotes.
    type: raw
    default: "0644"
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
  idempotent:
    support: full
    details:
      - The files are written on every run. The task reports a change only if something other than timestamps and
        durations differs.
  action:
    description: Indicates this has a corresponding action plugin so some parts of the options can be executed on the
      controller.
    support: full
  async:
    description: Supports being used with the C(async) keyword.
    support: none
seealso:
  - module: selfheal.cluster.membership
  - module: selfheal.cluster.membership_info
"""

EXAMPLES = r"""
- name: Read the topology chat, which a cluster file defines
  selfheal.cluster.membership_info:
    topology: chat
  register: chat_health
  ignore_errors: true

- name: Write the status page and the metrics
  selfheal.cluster.report_files:
    results:
      chat: "{{ chat_health }}"
    page: "{{ playbook_dir }}/clusters.html"
    metrics: "{{ playbook_dir }}/selfheal.prom"
"""

RETURN = r"""
files:
  description: The files that were written.
  returned: success
  type: list
  elements: str
  sample: [/var/www/html/clusters.html]
statuses:
  description: The verdict of each topology, as the page shows it.
  returned: success
  type: dict
  sample:
    chat: whole
"""
