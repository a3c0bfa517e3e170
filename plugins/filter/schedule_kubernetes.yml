# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: schedule_kubernetes
  short_description: Internal - compute what a schedule needs in Kubernetes
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For P(selfheal.cluster.schedule#role) only. It may change in any release.
    - Reads inventory files of P(selfheal.cluster.nodes#inventory) on the controller.
    - Fails if a file contains a secret in plain text, because anyone who can read the ConfigMap would see it. Also
      fails if a template determines which permissions a topology needs.
  options:
    _input:
      description:
        - The project, as M(selfheal.cluster.schedule_step) returns it.
      type: dict
      required: true
    name:
      description:
        - The name of the schedule.
      type: str
      required: true
    namespace:
      description:
        - The namespace in which the schedule runs. It is also the default namespace of the topologies.
      type: str
      required: true
    interval:
      description:
        - Seconds from one run to the next.
      type: float
      required: true
    loop:
      description:
        - Whether the schedule is one long-running process instead of a CronJob. Any interval is then possible.
      type: bool
      default: false
    watch:
      description:
        - The option C(watch) of M(selfheal.cluster.membership) for all topologies. V(auto) uses each topology's own
          setting.
      type: str
      default: auto
    roles:
      description:
        - The RBAC rules for each namespace. By default they are derived from the files.
      type: dict
    secrets:
      description:
        - The secrets of the schedule. They are part of the checksum.
      type: dict
      default: {}
    sources_in_secret:
      description:
        - Whether the files other than cluster files and C(ansible.cfg) go into the Secret instead of the ConfigMap.
      type: bool
      default: false
    creates_secret:
      description:
        - Whether the role creates the Secret. Otherwise its content is not part of the checksum.
      type: bool
      default: true
    has_volume:
      description:
        - Whether the state is on a volume by default, instead of in the API.
      type: bool
      default: false
    ansible_cfg:
      description:
        - The text of an C(ansible.cfg) that replaces the project's.
      type: str
      default: ""
    wide_roles:
      description:
        - Whether the rules also cover topologies that are added later in the same namespaces.
      type: bool
      default: false
    secret_refs:
      description:
        - The C(name) and C(key) of an existing Secret, for each further secret.
      type: dict
      default: {}
    kustomize_in:
      description:
        - The real path of the directory of a kustomization, or an empty string if that is not on the controller.
      type: str
EXAMPLES: |
  ---
  - name: Show which permissions the topologies need
    ansible.builtin.debug:
      msg: "{{ (found.project | selfheal.cluster.schedule_kubernetes('selfheal', 'ops', 60)).roles }}"
RETURN:
  _value:
    description:
      - C(files) contains the text of each file in the ConfigMap, by its key. A file that is not UTF-8 is in
        C(binary_files) instead, as Base64.
      - C(secret_sources) contains each file in the Secret as Base64.
      - C(public_items) and C(secret_items) map the keys to paths in the pod's volume.
      - C(hooks_of_each_pod) lists the hooks that each of several pods would run.
      - C(unshared) lists the topologies whose option C(memory) keeps their state out of the API.
      - C(secret_references) contains the volume sources for O(secret_refs).
      - C(kustomize_files) lists the ConfigMap's files for O(kustomize_in), each with its C(key) and C(path). A file
        that must be copied there also has its C(content), as Base64.
      - C(config) is the path of the C(ansible.cfg) in that volume, or empty.
      - C(topologies) is the number of topologies in them.
      - C(roles) contains the rules of a Role for each namespace.
      - C(state_roles) contains the rules for the state objects, and C(memory) the default location of the state.
      - C(grace) is the number of seconds that a run may need to stop.
      - C(cron) is the schedule of the CronJob, none with O(loop).
      - C(checksum) changes when a file or a secret changes.
    type: dict
    sample:
      files:
        app.cluster.yml: "plugin: selfheal.cluster.nodes"
      topologies: 1
      roles:
        prod:
          - apiGroups: [discovery.k8s.io]
            resources: [endpointslices]
            verbs: [list]
      cron: "* * * * *"
      checksum: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
