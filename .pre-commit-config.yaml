---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Git hooks that run the same checks as the Makefile. `make setup` installs their dependencies.
repos:
  - repo: local
    hooks:
      - id: lint
        name: Style, types and import layers
        entry: .venv/nox/bin/nox -s lint
        language: system
        pass_filenames: false
        stages: [pre-commit]
      - id: records
        name: Changelog fragments, licences, plugin docs
        entry: .venv/nox/bin/nox -s changelog license-check docs-check
        language: system
        pass_filenames: false
        stages: [pre-push]
