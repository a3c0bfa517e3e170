# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs that the collection ships, and the command that runs one.

Each program is a single file that a user can also copy and adapt. They are in ``module_utils`` and imported here, so
that Ansible sends them to a remote host with the module.
"""

import os
import sys
from importlib.util import find_spec

from ..._model.errors import MissingLibraryError
lazy from .programs import galera, mongodb, patroni  # noqa: F401  # pylint: disable=unused-import

LIBRARIES: dict[str, str | None] = {"galera": "pymysql", "mongodb": "pymongo", "patroni": None}
"""The library that each program needs."""

# On a remote host, the directory is inside a zip file, from which Python can import a program but not run it by path.
# Replacing sys.path[0] also keeps files in the user's project from hiding a library.
_LAUNCHER = "import sys; sys.path[0] = sys.argv[1]; import runpy; runpy.run_module(sys.argv[2], run_name='__main__')"


def build_command(name: str) -> list[str]:
    """Return the command that runs a shipped program with the Python that runs this module.

    :raises MissingLibraryError: this Python lacks the program's library.
    """
    library = LIBRARIES[name]
    if library and not find_spec(library):
        raise MissingLibraryError(library)
    return [sys.executable, "-c", _LAUNCHER, os.path.join(os.path.dirname(os.path.abspath(__file__)), "programs"), name]
