---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Runs suites of tests/suites/table.py, each in a job of its own.
name: Suites

"on":
  workflow_call:
    inputs:
      suites:
        description: The arguments of python3 -m tests.suites that select the suites
        type: string
        required: true
      upgrade:
        description: Use the latest versions of all test dependencies
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  list:
    name: Read the table
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.table.outputs.names }}
    steps:
      - name: Check out
        uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd  # v6.0.2
        with:
          persist-credentials: false
      - name: Install Python
        uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405  # v6.2.0
        with:
          python-version-file: .python-version
      - name: List the suites
        id: table
        env:
          SELECTION: ${{ inputs.suites }}
        run: |
          names=$(xargs python3 -m tests.suites --list json <<<"$SELECTION")
          echo "names=$names" >>"$GITHUB_OUTPUT"

  suite:
    name: ${{ matrix.suite }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.names) }}
    steps:
      - name: Check out
        uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd  # v6.0.2
        with:
          persist-credentials: false
          fetch-depth: 0  # the upgrade test installs an earlier commit
      - name: Install Python
        uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405  # v6.2.0
        with:
          python-version-file: .python-version
      - name: Upgrade all test dependencies
        if: inputs.upgrade
        run: make constraints
      # The tests need root for mount and network namespaces. The runner's conda installs the conda-forge packages.
      - name: Run the suite
        env:
          SUITE: ${{ matrix.suite }}
        run: sudo env "PATH=$PATH:$CONDA/condabin" CI=true make "$SUITE"
      - name: Upload the results of another server version
        if: always() && startsWith(matrix.suite, 'releases-')
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a  # v7.0.1
        with:
          name: ${{ matrix.suite }}
          path: |
            docs/docsite/rst/versions.rst
            tests/releases/tried.json
