---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# approval.yml
- name: Require approval in AWX before pruning
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Create the workflow
      awx.awx.workflow_job_template:
        name: selfheal prune
        organization: selfheal
        ask_limit_on_launch: true
        notification_templates_approvals: [people]
        workflow_nodes:
          - identifier: look
            unified_job_template: {name: selfheal, type: job_template}
            job_type: check
            job_slice_count: 1
            extra_data: {prune_approved: "true"}
            related: {success_nodes: [{identifier: ask}]}
          - identifier: ask
            unified_job_template: {name: "Prune what the job before would prune?", type: workflow_approval, timeout: 86400}
            related: {success_nodes: [{identifier: prune}]}
          - identifier: prune
            unified_job_template: {name: selfheal, type: job_template}
            job_slice_count: 1
            extra_data: {prune_approved: "true"}
