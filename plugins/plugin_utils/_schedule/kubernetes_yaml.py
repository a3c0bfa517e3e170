# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes manifests as YAML that people can review, and that Kubernetes reads as Python does."""

import re
import sys
from typing import Any

import yaml

_AMBIGUOUS = re.compile(r"y|n|yes|no|on|off|true|false|null|[-+]?\.(inf|nan)|[-+._]*\d.*", re.IGNORECASE)
"""Kubernetes reads more words as booleans and numbers than PyYAML does, such as ``y`` and ``1e3``."""
_BLOCK = re.compile(r"(?=\S)(?=.*\n)[\t\n -~\u00a1-\u2027\u202a-\ud7ff]+")
"""Several lines that a literal block keeps exactly."""


class _Dumper(yaml.SafeDumper):
    def ignore_aliases(self, data: Any) -> bool:
        return True

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, False)

    def analyze_scalar(self, scalar: str) -> Any:
        # PyYAML would escape a whole file because of one tab or trailing space.
        analysis = super().analyze_scalar(scalar)
        analysis.allow_block = bool(_BLOCK.fullmatch(scalar))
        return analysis


def _represent_text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    style = "|" if _BLOCK.fullmatch(text) else '"' if _AMBIGUOUS.fullmatch(text) or not text.isprintable() else None
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style)


_Dumper.add_representer(str, _represent_text)


def format_manifest(text: str) -> str:
    """Return the same YAML document in block style, with each multi-line string as a literal block."""
    document = yaml.safe_load(text)
    return yaml.dump(document, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=sys.maxsize)
