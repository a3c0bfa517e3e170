---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
__schedule_subject: "schedule '{{ schedule_name }}'"
__schedule_tasks: >-
  {{ schedule_backend }}/{{ 'on_controller' if schedule_backend == 'kubernetes' and inventory_hostname not in groups.all else schedule_state }}.yml

# Values from the command line are strings, so convert them to booleans, numbers and lists.
__schedule_loops: "{{ schedule_loop | bool }}"
__schedule_auto_or_boolean: [auto, "true", "false", "yes", "no", "on", "off", "1", "0"]
__schedule_watch: "{{ 'auto' if schedule_watch | string | lower == 'auto' else schedule_watch | bool | string | lower }}"
# This applies to all topologies, and some may not support watching, so true becomes auto.
__schedule_topology_watch: "{{ {'true': 'auto', 'false': 'false'}[__schedule_watch] | default('') }}"
# Each duration in seconds, or its error message.
__schedule_durations:
  schedule_interval: "{{ schedule_interval | selfheal.cluster.seconds('schedule_interval', strict=false) }}"
  schedule_deadline: "{{ schedule_deadline | selfheal.cluster.seconds('schedule_deadline', strict=false) }}"
  schedule_loop_duration: "{{ schedule_loop_duration | selfheal.cluster.seconds('schedule_loop_duration', strict=false) }}"
  schedule_awx_cache: "{{ schedule_awx_cache | default(0) | selfheal.cluster.seconds('schedule_awx_cache', strict=false) }}"
  schedule_awx_update_timeout: "{{ schedule_awx_update_timeout | selfheal.cluster.seconds('schedule_awx_update_timeout', strict=false) }}"
__schedule_interval: "{{ __schedule_durations.schedule_interval }}"
__schedule_deadline: "{{ __schedule_durations.schedule_deadline | round(0, 'ceil') | int }}"
__schedule_loop_duration: "{{ __schedule_durations.schedule_loop_duration | round(0, 'ceil') | int }}"
__schedule_awx_cache: "{{ __schedule_durations.schedule_awx_cache | round(0, 'ceil') | int }}"
__schedule_awx_update_timeout: "{{ __schedule_durations.schedule_awx_update_timeout | round(0, 'ceil') | int }}"
__schedule_given_inventories: "{{ schedule_inventories.split(',') | map('trim') | select if schedule_inventories is string else schedule_inventories }}"
__schedule_given_files: "{{ schedule_files.split(',') | map('trim') | select if schedule_files is string else schedule_files }}"
__schedule_local_inventories: "{{ schedule_backend == 'awx' and schedule_awx_inventories or __schedule_given_inventories }}"
# With its name, this identifies a schedule
__schedule_place: >-
  {{ 'AWX' if schedule_backend == 'awx' else 'namespace ' ~ schedule_kubernetes_namespace if schedule_backend == 'kubernetes'
     else 'host ' ~ inventory_hostname }}
__schedule_project: "{{ __schedule_found.project }}"

__schedule_has_trial: "{{ schedule_trial | bool and not ansible_check_mode }}"
# The tasks of a trial set this, to get the same unit, script or pod with another playbook.
__schedule_is_trial: false
# What the step show_trial needs with every backend
__schedule_trial_options:
  topologies: "{{ __schedule_project.topologies }}"
  own_playbook: "{{ '' if schedule_playbook is match('selfheal[.]cluster[.]') else schedule_playbook }}"
__schedule_can_try: >-
  {{ schedule_trial | bool and (schedule_backend == 'cron' or (schedule_backend == 'systemd' and schedule_systemd_start | bool)
                                or (schedule_backend == 'kubernetes' and schedule_kubernetes_output is not defined)) }}
# Whether the runs may keep their state in a place that the role cannot find out
__schedule_may_move_state: >-
  {{ schedule_playbook is not match('selfheal[.]cluster[.]')
     or (schedule_systemd_settings | to_json is search('SELFHEAL_CLUSTER_MEMORY|EnvironmentFile') and (ansible_check_mode or not __schedule_can_try)) }}
# The environment variables that runs and trials get with systemd, cron and Kubernetes
__schedule_run_environment: >-
  {{ {'SELFHEAL_CLUSTER_INTERVAL': __schedule_interval | round(0, 'ceil') | int | string}
     | combine({'SELFHEAL_CLUSTER_TRIAL': 'true'} if __schedule_is_trial else {}) }}
__schedule_trial_variables:
  __schedule_trial:
    test_event: "{{ schedule_test_event | bool }}"
    # A few are enough to tell whether the Vault password works
    encrypted: "{{ [] if schedule_backend == 'awx' else [__schedule_run_root] | product(__schedule_project.encrypted[:10]) | map('join', '/') }}"
# Setting topology_fail_on instead would replace each topology's own fail_on.
__schedule_run_variables: "{{ {'converge_also_fail_on': 'state_unusable'} if schedule_fail_on_state | bool else {} }}"
__schedule_playbook_arguments: >-
  {{ ['--extra-vars', __schedule_trial_variables | to_json, 'selfheal.cluster.status'] if __schedule_is_trial
     else (['--extra-vars'] | product(__schedule_run_variables.items() | map('join', '=')) | flatten) + [schedule_playbook] }}
__schedule_has_vault_password: >-
  {{ 'ANSIBLE_VAULT_PASSWORD' in schedule_secrets or (schedule_backend == 'kubernetes' and 'ANSIBLE_VAULT_PASSWORD' in schedule_kubernetes_secret_refs) }}
# Whether runs may have an SSH key that the project does not name
__schedule_may_have_ssh_key: >-
  {{ schedule_backend == 'cron' or 'ANSIBLE_PRIVATE_KEY' in schedule_secrets
     or ('ANSIBLE_PRIVATE_KEY' in schedule_kubernetes_secret_refs if schedule_backend == 'kubernetes' else 'ProtectHome' in schedule_systemd_settings) }}
__schedule_vault_hint: >-
  {{ ' The project has encrypted files, and schedule_secrets has no ANSIBLE_VAULT_PASSWORD.'
     if __schedule_project.encrypted and not __schedule_has_vault_password else '' }}
# Where a run sees the top of the project, and the run's working directory
__schedule_run_root: >-
  {{ '/run/selfheal/inventories' if schedule_backend == 'kubernetes'
     else __schedule_copy if schedule_backend == 'cron' else '/run/' ~ __schedule_runtime ~ '/project' }}
__schedule_run_directory: "{{ (__schedule_run_root ~ '/' ~ __schedule_project.directory) | normpath }}"
# Ansible's default, ~/.ansible/tmp, takes the home directory from the passwd database, and a run cannot write there.
# Each host expands HOME itself, so the hosts that hooks reach get the same directory as with the default.
__schedule_remote_tmp: $HOME/.ansible/tmp
# The environment would override the user's own setting. The inventory plugin then gives local tasks their directory.
__schedule_has_remote_tmp: >-
  {{ __schedule_project.has_remote_tmp
     or (schedule_kubernetes_ansible_cfg is search('(?m)^remote_tmp') if schedule_backend == 'kubernetes'
         else not __schedule_project.config and __schedule_facts.remote_tmp | length > 0) }}

# The marker identifies the role's files on a host and must never change. The paths are for the backends systemd and
# cron.
__schedule_marker: "# Made by the role selfheal.cluster.schedule, which overwrites it."
__schedule_directory: "/etc/selfheal/{{ schedule_name }}"
__schedule_trial_directory: "/etc/selfheal-{{ schedule_name }}.trial"
# What all users of the host may know: the schedule's topologies, and their pauses
__schedule_record: "/etc/selfheal-{{ schedule_name }}.json"
__schedule_notices: "/etc/selfheal-{{ schedule_name }}.pauses"
__schedule_copy: "{{ __schedule_trial_directory if __schedule_is_trial else __schedule_directory }}"
# The unit's directory in /run
__schedule_runtime: "selfheal-{{ schedule_name }}{{ '.trial' if __schedule_is_trial else '' }}"
__schedule_home: "/var/lib/selfheal/{{ schedule_name }}"
# A directory in /var/lib. With DynamicUser it is a symlink into /var/lib/private.
__schedule_state: "selfheal-{{ schedule_name }}"
__schedule_path: /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# The output of files/host/probe.sh as a list of values per key. The list is empty for a key that was not printed.
__schedule_probe_pairs: "{{ __schedule_probe.stdout.split('\n') | map('split', '=', 1) | selectattr(1, 'defined') | groupby(0) }}"
__schedule_facts: >-
  {{ dict(['user', 'systemd', 'runs', 'cron', 'config', 'remote_tmp', 'lacks', 'mails', 'programs', 'missing',
           'own', 'foreign', 'files', 'trial', 'last', 'owner', 'state', 'outdated', 'unit']
          | product([[]]))
     | combine(dict(__schedule_probe_pairs | map('first') | zip(__schedule_probe_pairs | map('last') | map('map', 'last')))) }}
# Ansible polls a running task a thousand times a second, which costs a loop a sixth of a CPU. No environment variable
# changes that.
__schedule_poll_config: |
  [defaults]
  internal_poll_interval = 0.1
# The role's ansible.cfg would hide the host's, so it is written only if the host has none.
__schedule_has_own_config: "{{ __schedule_loops and not __schedule_project.config and __schedule_facts.config | length == 0 }}"
__schedule_config: "{{ 'ansible.cfg' if __schedule_has_own_config else __schedule_project.config }}"
__schedule_own_files: {}
# This includes the secrets, so it must not become a fact: a verbose run prints facts.
__schedule_contents: >-
  {{ __schedule_project | selfheal.cluster.role_value('schedule_sources', __schedule_loops, schedule_secrets, __schedule_own_files
       | combine({'ansible.cfg': __schedule_poll_config} if __schedule_has_own_config else {})) }}
__schedule_program: "{{ __schedule_facts.programs | first }}"
__schedule_given_paths:
  program: "{{ schedule_ansible_playbook | default('') }}"
  collections: "{{ schedule_collections_path | default('') }}"
# The installation that runs the role, if the schedule uses it. Each value is empty otherwise.
__schedule_installation: "{{ __schedule_found.installation | default({'program': '', 'collections_path': '', 'user': ''}) }}"
__schedule_collections_path: "{{ __schedule_given_paths.collections or __schedule_installation.collections_path }}"
__schedule_cron_user: "{{ schedule_cron_user | default(__schedule_installation.user or 'root') }}"
# Empty for a dynamic user
__schedule_systemd_user: "{{ schedule_systemd_user | default(__schedule_installation.user) | string }}"
# Debian's cron sends no mail if the list has a blank.
__schedule_cron_mailto: "{{ schedule_cron_mailto | regex_findall('[^,\\s]+') | join(',') }}"

__schedule_cron_file: "/etc/cron.d/{{ schedule_name }}"
__schedule_has_cron_job: "{{ __schedule_cron_file in __schedule_facts.own or 'run' in __schedule_facts.files }}"
# A command prefix that waits for the current run and holds the lock while the command runs
__schedule_cron_under_lock:
  - sh
  - -c
  - "{{ lookup('ansible.builtin.file', 'cron/locked.sh') }}"
  - sh
  - "{{ __schedule_home }}/lock"
  # The run's deadline, plus time for it to stop
  - "{{ __schedule_deadline + 60 }}"

__schedule_unit_paths:
  - "/etc/systemd/system/{{ schedule_name }}.service"
  - "/etc/systemd/system/{{ schedule_name }}.timer"
  - "/usr/lib/systemd/system/{{ schedule_name }}.service"
  - "/usr/lib/systemd/system/{{ schedule_name }}.timer"
__schedule_own_units: "{{ __schedule_facts.own | difference([__schedule_cron_file]) }}"
__schedule_unit: "{{ schedule_name }}.{{ 'service' if __schedule_loops else 'timer' }}"
__schedule_other_unit: "{{ schedule_name }}.{{ 'timer' if __schedule_loops else 'service' }}"

__schedule_switches_unit: >-
  {{ (__schedule_own_units | map('basename') | sort)
     == ([schedule_name ~ '.service', schedule_name ~ '.timer'] if __schedule_loops else [schedule_name ~ '.service']) }}
# The intervals in minutes that cron supports. With any other, the last run of an hour or a day would come too early.
__schedule_cron_times:
  1: "* * * * *"
  2: "*/2 * * * *"
  3: "*/3 * * * *"
  4: "*/4 * * * *"
  5: "*/5 * * * *"
  6: "*/6 * * * *"
  10: "*/10 * * * *"
  12: "*/12 * * * *"
  15: "*/15 * * * *"
  20: "*/20 * * * *"
  30: "*/30 * * * *"
  60: "0 * * * *"
  120: "0 */2 * * *"
  180: "0 */3 * * *"
  240: "0 */4 * * *"
  360: "0 */6 * * *"
  480: "0 */8 * * *"
  720: "0 */12 * * *"
  1440: "0 0 * * *"
