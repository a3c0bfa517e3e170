---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# ANSIBLE_INVENTORY=app.cluster.yml ansible-rulebook --rulebook selfheal.cluster.heal --env-vars ANSIBLE_INVENTORY
# To override the timing below, set heal_interval, heal_watch, heal_pause or heal_repeat in a file for --vars.
- name: Keep clusters whole
  hosts: all
  # Topologies are healed concurrently
  execution_strategy: parallel
  # The rules keep their state in posted events, which would expire after 2 hours by default
  default_events_ttl: 36500 days
  sources:
    - name: membership
      selfheal.cluster.membership:
        inventory: "{{ ANSIBLE_INVENTORY }}"
        interval: "{{ heal_interval | default(30) }}"
        watch: "{{ heal_watch | default('auto') }}"
        pause: "{{ heal_pause | default(5) }}"
        repeat: "{{ heal_repeat | default(60) }}"
  # Only one converge may run at a time for each topology. A lock would not work: ansible-rulebook starts an action for
  # each event, and actions that wait for the lock would fill the 25 slots that all topologies share. The rules
  # therefore track the state of each topology in posted events: idle (no converge is running), and either due or
  # not_due.
  # Throttling would not work either: once_within loses the last change, and once_after delays each change and merges
  # topologies.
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
        # Posted before the converge, which may miss changes from this point on
        - post_event: {event: {not_due: "{{ events.due.due }}"}}
        - run_playbook:
            name: selfheal.cluster.converge
        - post_event: {event: {idle: "{{ events.due.due }}"}}
    - name: Mark a topology as due after an event
      condition:
        all:
          - events.not_due << event.not_due is defined
          # Nothing can be healed while the source is unreadable. Another event follows when it recovers.
          - events.news << event.series == events.not_due.not_due.series and event.event != "discovery_failed"
      action:
        post_event: {event: {due: "{{ events.news }}", meta: {hosts: "{{ [events.news.topology] }}"}}}
    # Unmatched events would otherwise be kept, and each would start a converge later
    - name: Drop events for a topology that is already due
      condition: event.series is defined
      action:
        none: {}
