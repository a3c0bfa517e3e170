---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
name: Bug report
description: A wrong connect or prune, an error, or a mistake in the docs
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        If a healthy member was pruned, say so in the title: such bugs have priority. Remove cookies, tokens and private names from what you paste.
  - type: textarea
    id: expected
    attributes:
      label: What did you expect, and what happened?
    validations:
      required: true
  - type: textarea
    id: topology
    attributes:
      label: The topology, from the inventory file or the task, without secrets
      render: yaml
    validations:
      required: true
  - type: textarea
    id: output
    attributes:
      label: The output of selfheal.cluster.status, and of the run with --diff -vvv
      render: text
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: ansible --version, ansible-galaxy collection list selfheal.cluster, and the cluster's versions (such as OTP and Kubernetes)
      render: text
    validations:
      required: true
