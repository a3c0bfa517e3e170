# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The version of the collection, which only galaxy.yml defines."""

import json
import re
from contextlib import suppress
from pathlib import Path


def read_version(collection: Path) -> str:
    """Return the version of an installed collection or of a checkout, or an empty string if it is neither."""
    with suppress(OSError, ValueError, LookupError, TypeError):
        return str(json.loads((collection / "MANIFEST.json").read_bytes())["collection_info"]["version"])
    with suppress(OSError, ValueError, LookupError):
        return str(re.findall(r"(?m)^version: (\S+)", (collection / "galaxy.yml").read_text("utf-8"))[0])
    return ""


COLLECTION_VERSION = read_version(Path(__file__).parents[3])
"""Read on import, because a loop keeps its code after an upgrade. It is empty in a module that Ansible has packed."""
