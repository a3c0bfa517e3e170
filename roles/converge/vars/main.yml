---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
__converge_name: "{{ topology_name | default(inventory_hostname) }}"

# The task files as the topology names them, and where those that it names are
__converge_named:
  on_join: "{{ topology_on_join | default('', true) }}"
  on_leave: "{{ topology_on_leave | default('', true) }}"
  on_verdict: "{{ topology_on_verdict | default('', true) }}"
  on_awaiting_start: "{{ topology_on_awaiting_start | default('', true) }}"
  list_nodes_tasks: "{{ topology_list_nodes_tasks | default('', true) }}"
  connect_tasks: "{{ topology_connect_tasks | default('', true) }}"
  disconnect_tasks: "{{ topology_disconnect_tasks | default('', true) }}"
__converge_given: "{{ __converge_named | dict2items | selectattr('value') | map(attribute='key') }}"
# On the hosts of an inventory file topology_directory is the directory of that file
__converge_directory: "{{ topology_directory | default(playbook_dir) }}"
__converge_files: >-
  {{ dict(__converge_given | zip([__converge_directory] | product(__converge_given | map('extract', __converge_named) | map('expanduser'))
                                 | map('path_join'))) }}
__converge_has_own_tasks: "{{ __converge_given | intersect(['list_nodes_tasks', 'connect_tasks', 'disconnect_tasks']) | length > 0 }}"

# Which task file an event calls
__converge_file_of: {joined: on_join, left: on_leave, verdict_changed: on_verdict, awaiting_start: on_awaiting_start}
# Those events that call one
__converge_events: >-
  {{ converge_result.events | default([])
     | selectattr('event', 'in', __converge_file_of | dict2items | selectattr('value', 'in', __converge_given) | map(attribute='key')) }}

# The members that were added and have to be started, if there is a file that does it
__converge_awaiting: >-
  {{ converge_result.table.members | default([]) | selectattr('state', 'eq', 'unstarted')
     | selectattr('name', 'in', converge_result.refused | default([]) | selectattr('reason', 'eq', 'awaiting_start') | map(attribute='node'))
     if 'on_awaiting_start' in __converge_given and not ansible_check_mode else [] }}

# What is wrong with the options that only the role has; empty texts for what is right
__converge_problems:
  - "{{ __converge_duration if __converge_duration is string else '' }}"
  - >-
    {{ __converge_missing_files | map(attribute='key') | zip(__converge_missing_files | map(attribute='value'))
    | map('join', ': there is no file ') | join('; ') }}
  - "{{ __converge_lacks if __converge_has_own_tasks and __converge_missing else '' }}"
  - "{{ __converge_has_driver if __converge_has_own_tasks and __converge_driver_options else '' }}"
  - >-
    {{ 'duration: is for drivers; with list_nodes_tasks, connect_tasks and disconnect_tasks run the playbook again and again instead, as the role
    selfheal.cluster.schedule does' if __converge_has_own_tasks and __converge_loops else '' }}
  - >-
    {{ 'lock_timeout: is for drivers; a run with list_nodes_tasks, connect_tasks and disconnect_tasks waits for no other one: it ends without a
    change while another one changes the cluster' if __converge_has_own_tasks and topology_lock_timeout is defined else '' }}
  - >-
    {{ 'facts: is for list_nodes_tasks, connect_tasks and disconnect_tasks; a driver knows its own'
    if topology_facts is defined and not __converge_has_own_tasks else '' }}
  - >-
    {{ 'on_awaiting_start: is for single runs: leave duration out, and run often instead, as the role selfheal.cluster.schedule does'
    if __converge_loops and 'on_awaiting_start' in __converge_given else '' }}
  - "{{ __converge_lacks_forks if __converge_loops and ansible_forks < ansible_play_hosts_all | length else '' }}"
__converge_missing_files: "{{ __converge_files | dict2items | rejectattr('value', 'file') }}"
__converge_duration: "{{ topology_duration | default(0, true) | selfheal.cluster.seconds('duration', strict=false) }}"
__converge_loops: "{{ __converge_duration is number and __converge_duration > 0 }}"
__converge_together: [list_nodes_tasks, connect_tasks, disconnect_tasks]
__converge_missing: "{{ __converge_together | reject('in', __converge_given) }}"
__converge_lacks: "{{ __converge_missing | join(' and ') }}: is required too, with {{ __converge_together | select('in', __converge_given) | join(' and ') }}"
__converge_driver_options: "{{ lookup('ansible.builtin.varnames', '^topology_(driver|driver_config|connect|disconnect|list_nodes)$', wantlist=true) }}"
__converge_has_driver: >-
  {{ __converge_driver_options | map('regex_replace', '^topology_', '') | join(', ') }}: is an option of drivers, and list_nodes_tasks, connect_tasks
  and disconnect_tasks stand in the place of one
__converge_lacks_forks: >-
  duration: the play has {{ ansible_play_hosts_all | length }} hosts and Ansible works on {{ ansible_forks }} at the same time, so that the rest would
  not be converged until the first are over: run with --forks {{ ansible_play_hosts_all | length }}

# An inventory that is missing or has no topology is an error, never a green run that did nothing; ansible-playbook then ends with 4. The
# keyword hosts says so, since a play of its own would print nine lines of each healthy run
__converge_nothing_to_do: >-
  {{ groups['topologies'] | default([])
     | selfheal.cluster.nothing_to_do(ansible_inventory_sources, ansible_limit | default(none), ansible_play_hosts_all | default([])) }}

# For a topology that needs tasks of its own in a playbook: no more of the role than it takes, since all of it prints a dozen lines for nothing
__converge_is_plain: "{{ lookup('ansible.builtin.varnames', '^topology_(duration|facts|on_.+|.+_tasks)$') | length == 0 }}"
__converge_needs_role: "{{ ansible_verbosity > 0 or not __converge_is_plain and (__converge_names_own_tasks or __converge_problems | select | length > 0) }}"
__converge_names_own_tasks: "{{ lookup('ansible.builtin.varnames', '^topology_(facts|(list_nodes|connect|disconnect)_tasks)$') | length > 0 }}"
__converge_way: >-
  {{ 'tell' if inventory_hostname in converge_result.together | default({})
     else 'main' if __converge_needs_role else 'module' if __converge_is_plain else 'told' }}
