---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The first task sets __converge, with the topology's name, its task files and its time limits.
__converge_must_fail: "{{ not __converge.is_in_playbook and (converge_result is failed or converge_result is unreachable) }}"
# The hooks that may run
__converge_given: "{{ [] if __converge.is_read_only else __converge.files | list }}"

# The option that names the hook of each event
__converge_hook_options: {joined: on_join, left: on_leave, verdict_changed: on_verdict, awaiting_start: on_awaiting_start}
# The events that have a hook
__converge_events: >-
  {{ converge_result.events | default([])
     | selectattr('event', 'in', __converge_hook_options | dict2items | selectattr('value', 'in', __converge_given) | map(attribute='key')) }}

# Whether events may be waiting for on_event. A run that has failed early has no count, and a loop delivers its own events.
__converge_has_backlog: >-
  {{ 'on_event' in __converge_given and not ansible_check_mode
     and converge_result.waiting_events | default(1) > 0 and not __converge.is_delivered }}

# The added members that on_awaiting_start has to start
__converge_awaiting: >-
  {{ converge_result.table.members | default([]) | selectattr('state', 'eq', 'unstarted')
     | selectattr('name', 'in', converge_result.refused | default([]) | selectattr('reason', 'eq', 'awaiting_start') | map(attribute='node'))
     if 'on_awaiting_start' in __converge_given and not ansible_check_mode else [] }}
__converge_unstarted: "{{ converge_result.table.members | default([]) | selectattr('state', 'eq', 'unstarted') | map(attribute='name') }}"
# The members that have not started although on_awaiting_start was called for them
__converge_not_started: "{{ __converge_starting.events | selectattr('node', 'in', __converge_unstarted) }}"
# How often the cluster is read, three seconds apart, before a member counts as not started
__converge_start_polls: "{{ (__converge.start_timeout / 3) | round(0, 'ceil') | int + 1 }}"

# In a rescue section, why the user's task failed
__converge_failure: "{{ ansible_failed_result | selfheal.cluster.role_value('failure_text', ansible_failed_task.no_log | default(true)) }}"
