---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# An approval's notification cannot show artifacts, but a job's can. That needs a custom message, which would also
# apply to the user's other jobs. So the preview gets a copy of each template in __schedule_awx_copied.
- name: Read the notification templates and their copies
  ansible.builtin.set_fact:
    # Only these keys, because a template's configuration can hold a secret URL
    __schedule_awx_copies: "{{ __schedule_awx_answers[0] | map('dict2items') | map('selectattr', 'key', 'in', __schedule_awx_keys) | map('items2dict') }}"
    __schedule_awx_originals: >-
      {{ __schedule_awx_answers[1:] | flatten | map('dict2items') | map('selectattr', 'key', 'in', __schedule_awx_keys) | map('items2dict') }}
  no_log: true
  vars:
    __schedule_awx_keys: [id, name, organization, notification_type, messages, created, modified]
    __schedule_awx_queries: >-
      {{ [__schedule_awx_marked] + __schedule_awx_copied | map('string') | unique | map('urlencode')
         | map('regex_replace', '^(\d+)$', '\1&or__id=\1') | map('regex_replace', '^', '?or__name=') }}
    __schedule_awx_answers: >-
      {{ lookup('ansible.builtin.url', *(__schedule_awx_queries | map('regex_replace', '^', __schedule_awx_url ~ 'notification_templates/')),
                wantlist=true, **__schedule_awx_request) | map('from_json') | map(attribute='results') }}

- name: Keep each copy in step with its original
  vars:
    __schedule_awx_suffix: " ({{ schedule_name }} preview removals)"
    # AWX does not reveal a template's secrets, so a template that was edited is copied again
    __schedule_awx_current_text: >-
      {%- for original in __schedule_awx_originals -%}
      {%- for copy in __schedule_awx_copies if copy.name == original.name ~ __schedule_awx_suffix and copy.created >= original.modified
            and copy.messages.success.message | default('') == __schedule_awx_proposal ~ __schedule_awx_proposal_text -%}
      {{ copy.id }}{{ ' ' }}
      {%- endfor -%}
      {%- endfor -%}
    __schedule_awx_current: "{{ __schedule_awx_copies | selectattr('id', 'in', (__schedule_awx_current_text or '').split() | map('int')) }}"
  block:
    - name: Remove each copy that is outdated or no longer needed
      awx.awx.notification_template:
        name: "{{ item.id | string }}"
        organization: "{{ item.organization | string }}"
        state: absent
      # A webhook's custom body can hold a key, and Ansible prints the items of a loop
      loop: >-
        {{ __schedule_awx_copies | reject('in', __schedule_awx_current)
           | map('dict2items') | map('rejectattr', 'key', 'eq', 'messages') | map('items2dict') }}
      loop_control:
        label: "{{ item.name }}"

    - name: Copy each notification template, with a message that names the members
      awx.awx.notification_template:
        name: "{{ __schedule_awx_originals[item].name ~ __schedule_awx_suffix }}"
        copy_from: "{{ __schedule_awx_originals[item].id | string }}"
        description: "{{ __schedule_awx_mark }}"
        organization: "{{ __schedule_awx_originals[item].organization | string }}"
        messages:
          success:
            message: "{{ __schedule_awx_proposal ~ __schedule_awx_proposal_text }}"
            body: "{{ __schedule_awx_bodies[__schedule_awx_originals[item].notification_type] | default(none) }}"
      vars:
        __schedule_awx_own_body: "{{ __schedule_awx_originals[item].messages.workflow_approval.running.body | default('', true) }}"
        __schedule_awx_json: >-
          {{ __schedule_awx_proposal ~ __schedule_awx_proposal_as_approval
             ~ (__schedule_awx_own_body if 'approval_node_name' in __schedule_awx_own_body else __schedule_awx_proposal_json) }}
        __schedule_awx_bodies:
          email: "{{ __schedule_awx_proposal ~ __schedule_awx_proposal_text }}"
          webhook: "{{ __schedule_awx_json }}"
          awssns: "{{ __schedule_awx_json }}"
      loop: "{{ range(__schedule_awx_originals | length) | list }}"
      loop_control:
        label: "{{ __schedule_awx_originals[item].name }}"
      register: __schedule_awx_applied_copies
      no_log: "{{ __schedule_awx_own_body | length > 0 }}"
      when: __schedule_awx_originals[item].name ~ __schedule_awx_suffix not in __schedule_awx_current | map(attribute='name')

    - name: Record the copies
      ansible.builtin.set_fact:
        __schedule_awx_preview_notify: >-
          {{ (__schedule_awx_current + __schedule_awx_applied_copies.results | selectattr('id', 'defined')) | map(attribute='id') | map('string') }}
