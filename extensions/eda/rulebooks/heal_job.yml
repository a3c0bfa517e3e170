---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Like heal.yml, which explains the rules, but Ansible Automation Platform or AWX runs the playbook as a job. Set
# heal_topologies to the topologies of a *.cluster.yml; only strategy and config are needed. Optional variables are
# heal_job_template, heal_organization, and the timing variables of heal.yml.
- name: Keep clusters whole with a job template
  hosts: all
  execution_strategy: parallel
  default_events_ttl: 36500 days
  sources:
    - name: membership
      selfheal.cluster.membership:
        topologies: "{{ heal_topologies }}"
        interval: "{{ heal_interval | default(30) }}"
        watch: "{{ heal_watch | default('auto') }}"
        pause: "{{ heal_pause | default(5) }}"
        repeat: "{{ heal_repeat | default(60) }}"
  rules:
    - name: Mark a new topology as idle and due
      condition: event.event == "started"
      actions:
        - post_event: {event: {idle: "{{ event }}"}}
        - post_event: {event: {due: "{{ event }}", meta: {hosts: "{{ [event.topology] }}"}}}
    - name: Converge a topology that is due once it is idle
      condition:
        all:
          - events.idle << event.idle is defined
          - events.due << event.due.series == events.idle.idle.series
      actions:
        - post_event: {event: {not_due: "{{ events.due.due }}"}}
        - run_job_template:
            name: "{{ heal_job_template | default('selfheal') }}"
            organization: "{{ heal_organization | default('selfheal') }}"
            # The job needs only the event's meta.hosts, which becomes its limit
            include_events: false
            # If the template is sliced, each slice without a topology inside the limit would fail
            job_args: {job_slice_count: 1}
        - post_event: {event: {idle: "{{ events.due.due }}"}}
    - name: Mark a topology as due after an event
      condition:
        all:
          - events.not_due << event.not_due is defined
          - events.news << event.series == events.not_due.not_due.series and event.event != "discovery_failed"
      action:
        post_event: {event: {due: "{{ events.news }}", meta: {hosts: "{{ [events.news.topology] }}"}}}
    - name: Drop events for a topology that is already due
      condition: event.series is defined
      action:
        none: {}
