---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
argument_specs:
  main:
    short_description: Show all topologies of a play on one page, and as metrics
    version_added: 0.1.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Writes one HTML page and one file of Prometheus metrics for all hosts of the play. Use it in a play after the one with
        P(selfheal.cluster.converge#role).
      - The page also shows topologies whose run failed or whose host was unreachable.
      - The playbooks C(selfheal.cluster.converge) and C(selfheal.cluster.status) write the same files if O(report_page) or
        O(report_metrics) is set.
      - The files are written on the control node in each run, and each is replaced in one step. The task is changed only if
        something other than the times in them is new.
    options:
      report_page:
        description: The file for the page. O(report_page) or O(report_metrics) is required.
        type: path
        default: ""
      report_metrics:
        description: The file for the metrics, in the directory of the node exporter's textfile collector. Its name ends in C(.prom).
        type: path
        default: ""
      report_title:
        description: The title of the page.
        type: str
        default: Clusters
      report_refresh:
        description: After what time browsers load the page again, such as V(30s). V(0) is for never.
        type: raw
        default: 0
      report_mode:
        description: The permissions of both files, as an octal number in quotes.
        type: raw
        default: "0644"
      report_results:
        description:
          - The results to show, by the names of the topologies. By default they are the C(converge_result) of each host of
            the play.
        type: dict
      report_failures:
        description:
          - The reasons of failed runs, by the names of the topologies, for results that do not contain them. By default they are the
            C(converge_failure) of each host of the play, which the playbooks set.
        type: dict
