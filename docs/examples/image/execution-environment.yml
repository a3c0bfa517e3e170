---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The image for AWX and for the schedule in Kubernetes. It contains the collection's tarball from this directory.
version: 3
images:
  base_image:
    name: docker.io/library/python:3.15-slim-trixie
options:
  package_manager_path: /usr/bin/apt-get
  skip_pip_install: true
dependencies:
  python_interpreter:
    python_path: /opt/ansible/bin/python3
  # No spaces in these two: ansible-builder passes them to pip unquoted
  ansible_core:
    package_pip: ansible-core~=2.22.0
  ansible_runner:
    package_pip: ansible-runner~=2.4.3
  # ansible-builder also installs the Python libraries that the collection declares
  galaxy:
    collections:
      - name: collection/selfheal-cluster-4.0.0-a3.tar.gz
        type: file
  # All libraries have wheels for amd64 and arm64. On other platforms, delete this key.
  exclude:
    system: [gcc, python3-dev]
additional_build_files:
  - src: selfheal-cluster-4.0.0-a3.tar.gz
    dest: collection
additional_build_steps:
  prepend_base:
    - RUN apt-get update && apt-get install --yes --no-install-recommends openssh-client
    # The base image has no bytecode, and a pod cannot write it
    - RUN python3 -m compileall -q /usr/local/lib/python3.15
    - RUN python3 -m venv /opt/ansible
    # ssh exits if its user is not in this file, and a pod cannot add the user
    - RUN echo runner:x:1000:0::/runner:/bin/bash >>/etc/passwd
    - ENV PATH=/opt/ansible/bin:$PATH LC_ALL=C.UTF-8
