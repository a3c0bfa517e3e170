---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
name: Releases

"on":
  schedule:
    - cron: 41 2 * * *  # nightly, because new server versions can appear at any time
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  releases:
    name: ${{ matrix.suite }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        suite: [trixie, forky, rabbitmq-3.12, rabbitmq-3.13, rabbitmq-4.1, rabbitmq-4.2, redis-8, valkey-9]
    env:
      SUITES: ${{ matrix.suite }}
    steps:
      - name: Check out
        uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd  # v6.0.2
        with:
          persist-credentials: false
      - name: Install Python for each ansible-core version
        uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405  # v6.2.0
        with:
          python-version: |
            3.11
            3.13
            3.14
      # Creating a Debian chroot needs root. The runner's conda installs the conda-forge packages.
      - name: Test the server versions
        run: sudo env "PATH=$PATH:$CONDA/condabin" CI=true "SUITES=$SUITES" make releases
      - name: Upload the results
        if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a  # v7.0.1
        with:
          name: versions-${{ matrix.suite }}
          path: |
            docs/docsite/rst/versions.rst
            tests/releases/tried.json
