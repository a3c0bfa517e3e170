# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: schedule_pod_spec
  short_description: Internal - merge fields into a schedule's pod spec
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For P(selfheal.cluster.schedule#role) only. It may change in any release.
    - Merges containers, variables, ports, volumes and mounts by their keys, as Kubernetes does.
  options:
    _input:
      description:
        - The pod spec that the role has built.
      type: dict
      required: true
    name:
      description:
        - The name of the schedule, for error messages.
      type: str
      required: true
    fields:
      description:
        - The user's fields. A field whose value is V(none) is removed.
      type: dict
      required: true
    is_trial:
      description:
        - Whether the pod is for the trial, whose container gets no probes.
      type: bool
      default: false
EXAMPLES: |
  ---
  - name: Show the pod spec with a node selector
    ansible.builtin.debug:
      msg: "{{ pod | selfheal.cluster.schedule_pod_spec('selfheal', {'nodeSelector': {'pool': 'ops'}}) }}"
RETURN:
  _value:
    description:
      - The merged pod spec.
    type: dict
    sample:
      containers: [{name: converge, image: "selfheal:1.0.0"}]
      nodeSelector: {pool: ops}
