---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - schedule role - ``schedule_inventories`` accepts any inventory file or directory beside the cluster files. The role
    installs what a run reads in the project's layout, such as variables, hooks, programs, templates, certificates and
    ``ansible.cfg``. ``schedule_files`` adds other files. If you create the Kubernetes Secret yourself and use
    ``schedule_kubernetes_sources_in_secret``, check whether the pod's volume lists new keys. The project's
    ``ansible.cfg`` takes the place of the host's ``/etc/ansible/ansible.cfg``, so copy any SSH settings that hooks need.
  - schedule role - the role runs ``status`` once as the schedule will, and fails if the project has a mistake. With
    systemd and cron, an earlier schedule then stays in place. ``schedule_trial=false`` skips this trial.
  - schedule role - with AWX, the secret ``ANSIBLE_VAULT_PASSWORD`` becomes a Vault credential, and
    ``schedule_awx_inventories`` accepts your own inventory beside the cluster files.
bugfixes:
  - schedule role - hooks could not copy files to a host as a user other than root, because Ansible's temporary directory
    there was the schedule's own. Hooks now use the same directory as in a run by hand.
  - schedule role - the example image has a user with the ID 1000, without which ``ssh`` exits in a Kubernetes pod. The
    trial warns if a project has hooks and the image lacks the pod's user.
  - A run by hand no longer warns that a schedule has not run yet if that schedule does not have the topology.
