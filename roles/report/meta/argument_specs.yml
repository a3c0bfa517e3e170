---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
argument_specs:
  main:
    short_description: Write a status page and Prometheus metrics for all topologies of a play
    version_added: 1.0.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Writes one HTML page and one file of Prometheus metrics for each topology for which
        P(selfheal.cluster.converge#role) has run on the hosts of this play.
      - The page also shows topologies whose run failed or whose host was unreachable.
      - The playbooks C(selfheal.cluster.converge) and C(selfheal.cluster.status) write the same files if O(report_page) or
        O(report_metrics) is set.
      - The files are replaced atomically on every run, on the controller and as the user who runs Ansible. The task
        reports a change only if something other than timestamps differs. In check mode nothing is written.
    examples: |
      - name: Write the status page
        hosts: localhost
        gather_facts: false
        roles:
          - role: selfheal.cluster.converge
            topology: chat
            ignore_errors: true
          - role: selfheal.cluster.report
            report_page: /var/www/html/clusters.html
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
        description: How often a browser reloads the page, such as V(30s). V(0) turns reloading off.
        type: raw
        default: 0
      report_mode:
        description: The permissions of both files, as an octal number in quotes.
        type: raw
        default: "0644"
      report_results:
        description:
          - The results to show, keyed by topology name. The default is each C(converge_result) that the hosts of the play have had.
        type: dict
      report_failures:
        description:
          - The error messages of failed runs whose results contain none, keyed by topology name. The default is
            C(converge_failure) of each host in the play, which the collection's playbooks set.
        type: dict
