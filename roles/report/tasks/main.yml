---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Write the page and the metrics
  selfheal.cluster.report_files:
    results: "{{ report_results | default(omit) }}"
    failures: "{{ report_failures | default(omit) }}"
    page: "{{ report_page | default(omit if report_metrics else undef(hint='report_page or report_metrics is required'), true) }}"
    metrics: "{{ report_metrics | default(omit, true) }}"
    title: "{{ report_title }}"
    refresh: "{{ report_refresh }}"
    mode: "{{ report_mode }}"
  run_once: true
