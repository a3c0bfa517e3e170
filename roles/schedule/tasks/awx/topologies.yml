---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the first page of topologies of each file
  ansible.builtin.set_fact:
    __schedule_awx_first: "{{ lookup('ansible.builtin.url', *__schedule_awx_addresses, wantlist=true, **__schedule_awx_request) | map('from_json') }}"
  vars:
    __schedule_awx_addresses: >-
      {{ __schedule_awx_read | map(attribute='id') | map('regex_replace', '(.+)', __schedule_awx_url ~ 'inventory_sources/\1/hosts/?page_size=200') }}
  when: __schedule_awx_read | length > 0

- name: Read the remaining pages of topologies
  ansible.builtin.set_fact:
    __schedule_awx_further: "{{ lookup('ansible.builtin.url', *__schedule_awx_addresses, wantlist=true, **__schedule_awx_request) | map('from_json') }}"
  vars:
    __schedule_awx_addresses: "{{ __schedule_awx_pages | map('regex_replace', '^', __schedule_awx_url ~ 'inventory_sources/') }}"
  when:
    - __schedule_awx_read | length > 0
    - __schedule_awx_pages | length > 0

# AWX would assign a duplicate topology to the file that it reads last
- name: Check that each topology is in one file
  ansible.builtin.assert:
    that: not __schedule_awx_duplicates
    quiet: true
    fail_msg: "{{ __schedule_subject }}: schedule_awx_inventories: {{ __schedule_awx_duplicates }}. Then run the role again."
  vars:
    __schedule_awx_answers: "{{ __schedule_awx_first + (__schedule_awx_further if __schedule_awx_pages else []) }}"
    __schedule_awx_names: "{{ __schedule_awx_answers | map(attribute='results') | map('map', attribute='name') | map('list') }}"
    __schedule_awx_sorted: "{{ __schedule_awx_names | flatten | sort }}"
    __schedule_awx_ids: "{{ __schedule_awx_read | map(attribute='id') + __schedule_awx_pages | map('split', '/') | map('first') | map('int') }}"
    __schedule_awx_files: "{{ __schedule_awx_ids | map('extract', __schedule_awx_read | items2dict(key_name='id', value_name='name')) }}"
    __schedule_awx_duplicates: >-
      {%- for name, next in __schedule_awx_sorted | zip(__schedule_awx_sorted[1:]) if name == next -%}
      {{ '' if loop.first else '; ' }}topology '{{ name }}' is defined in two files,{{ ' ' }}
      {%- for file, names in __schedule_awx_files | zip(__schedule_awx_names) if name in names -%}
      {{ file }}{{ '' if loop.last else ' and ' }}
      {%- endfor %}. Rename or remove one definition
      {%- endfor -%}
  when: __schedule_awx_read | length > 0
