---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Find the objects by their names
  vars:
    __schedule_awx_named: "?name={{ schedule_name | urlencode }}"
    __schedule_awx_in_organization: "&organization__name={{ schedule_awx_organization | urlencode }}"
    __schedule_awx_paths:
      organization: "organizations/?name={{ schedule_awx_organization | urlencode }}"
      execution_environment: "execution_environments/{{ __schedule_awx_named }}"
      credential_type: "credential_types/?name={{ __schedule_awx_type | urlencode }}"
      credential: "credentials/{{ __schedule_awx_named }}{{ __schedule_awx_in_organization }}"
      project: "projects/{{ __schedule_awx_named }}%20project{{ __schedule_awx_in_organization }}"
      inventory: "inventories/{{ __schedule_awx_named }}{{ __schedule_awx_in_organization }}"
      job_template: "job_templates/{{ __schedule_awx_named }}{{ __schedule_awx_in_organization }}"
    __schedule_awx_addresses: "{{ __schedule_awx_paths.values() | map('regex_replace', '^', __schedule_awx_url) }}"
  block:
    # AWX serves /api/v2/. The gateway of Red Hat's platform lists several APIs, and the controller's is /api/controller/v2/.
    - name: Ask the server for the root of the API
      ansible.builtin.set_fact:
        __schedule_awx_root: >-
          {{ (lookup('ansible.builtin.url', __schedule_awx_server ~ '/api/', **__schedule_awx_reading) | from_json).apis.controller
             | default('') | regex_search('/api/[a-z/]*/$') or '/api/' }}

    - name: Read the objects in AWX
      ansible.builtin.set_fact:
        __schedule_awx_found: >-
          {{ dict(__schedule_awx_paths.keys() | zip(lookup('ansible.builtin.url', *__schedule_awx_addresses, wantlist=true, **__schedule_awx_reading)
                                      | map('from_json') | map(attribute='results.0', default={}))) }}
  rescue:
    - name: Fail with the reason that AWX gave
      ansible.builtin.fail:
        msg: "{{ __schedule_subject }}: schedule_awx_host: {{ schedule_awx_host }}: {{ __schedule_awx_reason }}"
      vars:
        __schedule_awx_status: "{{ ansible_failed_result.msg | regex_search('HTTP Error (\\d+)') | default('', true) }}"
        __schedule_awx_reason: >-
          {{ {'HTTP Error 401': 'AWX lets in neither schedule_awx_token nor schedule_awx_username and schedule_awx_password (HTTP 401)',
              'HTTP Error 403': 'AWX does not show this user what it has (HTTP 403), an administrator is needed',
              'HTTP Error 404': 'is not the address of AWX (HTTP 404), which is one such as https://awx.example.net'}[__schedule_awx_status]
             | default('is empty, give the address of AWX or set the environment variable CONTROLLER_HOST' if not schedule_awx_host
                       else ansible_failed_result.msg | regex_replace('(?s)^.*plugin \S+ failed: ', '')) }}
