---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.aws_ec2.yml
plugin: amazon.aws.aws_ec2
regions: [eu-central-1]
filters:
  tag:cluster: chat
  instance-state-name: [pending, running, stopping]
hostnames: [instance-id]
hostvars_prefix: ec2_
compose:
  node_state: "{'pending': 'not_ready', 'running': 'ready', 'stopping': 'terminating'}[ec2_state.name]"
