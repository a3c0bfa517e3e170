---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Check that the schedule is in this organization
  ansible.builtin.assert:
    that: __schedule_awx_known == __schedule_awx_mark or not __schedule_awx_known.startswith(__schedule_awx_mark_prefix)
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_awx_organization: {{ schedule_awx_organization }}: the schedule is in the organization
      {{ __schedule_awx_known.removeprefix(__schedule_awx_mark_prefix) }}. Set schedule_awx_organization to that name.
  vars:
    __schedule_awx_known: "{{ __schedule_awx_found.execution_environment.description | default('') }}"

- name: Check that no other AWX object uses the schedule's objects
  ansible.builtin.assert:
    that: __schedule_awx_users | length == 0
    quiet: true
    fail_msg: >-
      {{ __schedule_subject }}: schedule_state: cannot remove the schedule, because its job template, project, inventory
      or execution environment is used by {{ __schedule_awx_users | unique | join(', ') }}. Remove that dependency
      first.
  vars:
    __schedule_awx_parts: >-
      {{ __schedule_awx_found | dict2items | selectattr('key', 'in', ['execution_environment', 'inventory', 'project'])
         | selectattr('value.description', 'defined') | selectattr('value.description', 'eq', __schedule_awx_mark) }}
    __schedule_awx_query: "{% for part in __schedule_awx_parts %}&or__{{ part.key }}={{ part.value.id }}{% endfor %}"
    __schedule_awx_project: "{{ __schedule_awx_parts | selectattr('key', 'eq', 'project') | map(attribute='value.id') | first | default(0) }}"
    __schedule_awx_template: >-
      {{ __schedule_awx_found.job_template.id if __schedule_awx_found.job_template.description | default('') == __schedule_awx_mark else 0 }}
    __schedule_awx_user_urls:
      - "{{ __schedule_awx_url }}job_templates/?page_size=200{{ __schedule_awx_query }}"
      - "{{ __schedule_awx_url }}inventory_sources/?page_size=200&source_project={{ __schedule_awx_project }}"
    __schedule_awx_node_urls: >-
      {{ ([__schedule_awx_template] + __schedule_awx_own_operations | map(attribute='value.id'))
         | map('regex_replace', '^', __schedule_awx_url ~ 'workflow_job_template_nodes/?page_size=200&unified_job_template=') }}
    __schedule_awx_workflows: >-
      {{ lookup('ansible.builtin.url', *__schedule_awx_node_urls, wantlist=true, **__schedule_awx_request)
         | map('from_json') | map(attribute='results') | flatten
         | rejectattr('workflow_job_template', 'in', __schedule_awx_own_operations | map(attribute='value.id'))
         | map(attribute='summary_fields.workflow_job_template.name') }}
    __schedule_awx_users: >-
      {{ __schedule_awx_workflows + (lookup('ansible.builtin.url', *__schedule_awx_user_urls, wantlist=true, **__schedule_awx_request)
         | map('from_json') | map(attribute='results') | flatten | rejectattr('description', 'eq', __schedule_awx_mark) | map(attribute='name'))
         if __schedule_awx_parts else [] }}

- name: Check that no rolling job is in the way
  ansible.builtin.import_tasks: check_rolling.yml

- name: Check the account for the state
  ansible.builtin.import_tasks: state_check.yml

- name: Remove the schedule
  awx.awx.schedule:
    name: "{{ schedule_name }}"
    unified_job_template: "{{ schedule_name }}"
    organization: "{{ __schedule_awx_found.organization.id | string }}"
    state: absent
  when: __schedule_awx_found.job_template.description | default('') == __schedule_awx_mark

- name: Cancel the pending jobs
  awx.awx.job_cancel:
    job_id: "{{ item }}"
  loop: >-
    {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'jobs/?page_size=200&status=pending&job_template='
                                      ~ __schedule_awx_found.job_template.id, **__schedule_awx_request)
        | from_json).results | map(attribute='id') }}
  when: __schedule_awx_found.job_template.description | default('') == __schedule_awx_mark

# Sliced jobs are workflow jobs, and awx.awx has no module that cancels those
- name: Cancel the pending sliced jobs
  ansible.builtin.uri:
    url: "{{ __schedule_awx_url }}workflow_jobs/{{ item }}/cancel/"
    method: POST
    # 405: the job has ended meanwhile
    status_code: [202, 405]
  # The output would show the token in the request header
  no_log: true
  changed_when: true
  loop: >-
    {{ (lookup('ansible.builtin.url', __schedule_awx_url ~ 'workflow_jobs/?page_size=200&status=pending&job_template='
                                      ~ __schedule_awx_found.job_template.id, **__schedule_awx_request)
        | from_json).results | map(attribute='id') }}
  when: __schedule_awx_found.job_template.description | default('') == __schedule_awx_mark

- name: Remove the operations
  ansible.builtin.include_tasks: awx/remove_operations.yml
  vars:
    __schedule_awx_obsolete_operations: "{{ __schedule_awx_own_operations }}"
  when: __schedule_awx_own_operations | length > 0

- name: Remove the job template, once its last job has ended
  awx.awx.job_template:
    name: "{{ __schedule_awx_found.job_template.id | string }}"
    organization: "{{ __schedule_awx_found.organization.id | string }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_deadline // 5 + 12 }}"
  delay: 5
  when: __schedule_awx_found.job_template.description | default('') == __schedule_awx_mark

- name: Remove the inventory with its sources
  awx.awx.inventory:
    name: "{{ __schedule_awx_found.inventory.id | string }}"
    organization: "{{ __schedule_awx_found.organization.id | string }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_awx_update_timeout // 5 + 12 }}"
  delay: 5
  when: __schedule_awx_found.inventory.description | default('') == __schedule_awx_mark

- name: Remove the project
  awx.awx.project:
    name: "{{ __schedule_awx_found.project.id | string }}"
    organization: "{{ __schedule_awx_found.organization.id | string }}"
    state: absent
  register: __schedule_awx_removed
  until: not __schedule_awx_is_busy
  retries: "{{ __schedule_awx_update_timeout // 5 + 12 }}"
  delay: 5
  when: __schedule_awx_found.project.description | default('') == __schedule_awx_mark

- name: Remove the credential and its type
  ansible.builtin.include_tasks: awx/remove_credentials.yml
  vars:
    __schedule_awx_kept_type: 0
    __schedule_awx_kept_names: []

- name: Remove the copies of notification templates
  ansible.builtin.include_tasks: awx/notifications.yml
  vars:
    __schedule_awx_copied: []

- name: Remove the account for the state
  ansible.builtin.include_tasks: awx/state.yml
  vars:
    __schedule_awx_state_tasks: awx/state_absent.yml
  when: schedule_awx_state_namespace is truthy and __schedule_awx_state_own | length > 0

- name: Remove the execution environment
  awx.awx.execution_environment:
    name: "{{ __schedule_awx_found.execution_environment.id | string }}"
    state: absent
  when: __schedule_awx_found.execution_environment.description | default('') == __schedule_awx_mark

- name: Remove the organization
  ansible.builtin.include_tasks: awx/remove_organization.yml
  when: __schedule_awx_found.organization.description | default('') == __schedule_awx_mark
