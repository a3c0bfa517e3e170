---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Publishes a release when a tag such as v1.2.3 is pushed. Run make version first; see tests/README.md.
name: Release

"on":
  push:
    tags: ["v*"]

permissions: {}

concurrency:
  group: release
  cancel-in-progress: false

jobs:
  ci:
    name: CI
    permissions:
      contents: read
    uses: $/.github/workflows/ci.yml

  nightly:
    name: The long tests
    permissions:
      contents: read
    uses: $/.github/workflows/nightly.yml

  build:
    name: Build
    needs: [ci, nightly]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      - name: Check out
        uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd  # v6.0.2
        with:
          persist-credentials: false
      - name: Install Python
        uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405  # v6.2.0
        with:
          python-version-file: .python-version
      - name: Check that the tag matches the version and that no changelog fragments remain
        run: |
          grep -qx "version: ${GITHUB_REF_NAME#v}" galaxy.yml
          test -z "$(git ls-files changelogs/fragments)"
      - name: Build
        run: make build
      # An archive needs no registry. Users load it, and push it to their own.
      - name: Build the small image
        run: |
          image="selfheal:${GITHUB_REF_NAME#v}-small"
          docker build --file docs/examples/image/small.Containerfile --tag "$image" .build/release
          docker run --rm --read-only --tmpfs /tmp "$image" ansible-playbook --syntax-check selfheal.cluster.converge
          docker save --output ".build/release/selfheal-image-${GITHUB_REF_NAME#v}-small-amd64.tar" "$image"
          gzip .build/release/selfheal-image-*.tar
      - name: Upload the tarball and the image
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a  # v7.0.1
        with:
          name: collection
          path: .build/release/*.tar.gz
          include-hidden-files: true
          if-no-files-found: error

  publish:
    name: Publish
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: galaxy
    permissions:
      contents: write  # to create the release on GitHub
    steps:
      - name: Fetch the tarball and the image
        uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c  # v8.0.1
        with:
          name: collection
      - name: Publish on Galaxy
        env:
          ANSIBLE_GALAXY_SERVER_LIST: galaxy
          ANSIBLE_GALAXY_SERVER_GALAXY_URL: https://galaxy.ansible.com/
          ANSIBLE_GALAXY_SERVER_GALAXY_TOKEN: ${{ secrets.GALAXY_TOKEN }}
        run: |
          pipx install ansible-core
          ansible-galaxy collection publish selfheal-cluster-*.tar.gz
      - name: Publish on GitHub
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" selfheal-cluster-*.tar.gz selfheal-image-*.tar.gz --verify-tag --notes "See CHANGELOG.md."
