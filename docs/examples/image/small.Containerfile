# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# A small image for a schedule in Kubernetes, with the libraries for Kubernetes and DNS. It has no SSH client and no
# database libraries, and AWX cannot use it. It contains the collection's tarball from this directory.
#   podman build --file small.Containerfile --tag selfheal:4.0.0-a3-small .
FROM docker.io/library/python:3.15-slim-trixie AS base
# The root file system of a pod is read-only, so all bytecode is compiled here, and in the next stage.
RUN python3 -m compileall -q /usr/local/lib/python3.15 \
    && echo runner:x:1000:1000::/tmp:/bin/sh >>/etc/passwd
ENV PATH=/opt/ansible/bin:$PATH LC_ALL=C.UTF-8

FROM base AS build
COPY selfheal-cluster-4.0.0-a3.tar.gz /tmp/
# The collection does not use the asyncio half of the Kubernetes client.
RUN python3 -m venv /opt/ansible \
    && pip install --no-cache-dir --no-compile 'ansible-core~=2.22.0' 'dnspython>=2.7' 'kubernetes>=37' websockets \
    && pip uninstall --yes aiohttp aiohttp-retry pip \
    && rm -rf /opt/ansible/lib/*/site-packages/ansible_test /opt/ansible/lib/*/site-packages/kubernetes/aio \
    && ansible-galaxy collection install --collections-path /usr/share/ansible/collections /tmp/selfheal-cluster-*.tar.gz \
    && python3 -m compileall -q /opt/ansible/lib /usr/share/ansible/collections/ansible_collections/selfheal/cluster/plugins \
    && python3 -c 'import dns.query, kubernetes.client, kubernetes.config, websockets.asyncio.client'

FROM base
COPY --from=build /opt/ansible /opt/ansible
COPY --from=build /usr/share/ansible /usr/share/ansible
USER 1000
