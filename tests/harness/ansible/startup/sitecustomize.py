# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Saves much of the CPU time of an Ansible process in the tests. Python runs it at startup, from ``PYTHONPATH``.

Every process of Ansible compiles collections and modules, parses their routing, and searches for the files that a
module imports, which takes seconds for one of ours. These results are kept on disk, under a hash of their sources.
"""

import atexit
import builtins
import gc
import hashlib
import marshal
import os
import sys
from importlib.machinery import PathFinder
from types import CodeType

_CACHE = os.path.normpath(f"{__file__}/../../../../../.build/compiled")
_compile = builtins.compile


def _compile_or_load(source, filename, mode, flags=0, dont_inherit=False, optimize=-1, **options):
    """Compile like the built-in ``compile``. Only the calls of importers use the cache."""
    # Importers give the name of the module, which affects only warnings.
    if flags or options.keys() - {"module"} or not dont_inherit or not isinstance(source, bytes):
        return _compile(source, filename, mode, flags, dont_inherit, optimize, **options)
    settings = repr((sys.version, mode, optimize, sys.flags.optimize)).encode()
    path = f"{_CACHE}/{hashlib.sha256(settings + source).hexdigest()}"
    try:
        with open(path, "rb") as file:
            code = marshal.loads(file.read())
    except OSError:
        code = _compile(source, filename, mode, flags, dont_inherit, optimize)
        _store(path, marshal.dumps(code))
    return code if code.co_filename == filename else _renamed(code, os.fsdecode(filename))


def _renamed(code, filename):
    """Return the code as if it came from this file. Each run of a module unpacks it in a new directory."""
    constants = tuple(_renamed(one, filename) if isinstance(one, CodeType) else one for one in code.co_consts)
    return code.replace(co_filename=filename, co_consts=constants)


def _remembering_files(pack):
    """Wrap Ansible's ``recursive_finder``, which adds the files that a module imports to its zip file."""
    import pickle
    from pathlib import Path

    from ansible._internal._datatag._tags import Origin
    from ansible.release import __version__

    def pack_or_load(name, module_fqn, module_data, zf, date_time, extension_manager):
        digest = hashlib.sha256(repr((__version__, module_fqn, extension_manager.module_names)).encode() + module_data)
        if module_fqn.startswith("ansible_collections."):
            library = Path(Origin.get_tag(module_data).path).parents[1] / "module_utils"
            for file in sorted(library.rglob("*.py")):
                digest.update(bytes(file.relative_to(library)) + file.read_bytes())
        path = Path(_CACHE, digest.hexdigest())
        if path.exists():
            metadata, files = pickle.loads(path.read_bytes())
            for file, content in files.items():
                zf.writestr(file, content)
        else:
            metadata = pack(name, module_fqn, module_data, zf, date_time, extension_manager)
            _store(path, pickle.dumps((metadata, {file: zf.read(file) for file in zf.namelist()})))
        return metadata

    return pack_or_load


def _remembering_routes(parse):
    """Wrap the parser of a collection's ``runtime.yml``. Ansible's own has thousands of lines."""

    def parse_or_load(text, content_id):
        path = f"{_CACHE}/{hashlib.sha256(repr((sys.version, text)).encode()).hexdigest()}"
        try:
            with open(path, "rb") as file:
                return marshal.loads(file.read())
        except OSError:
            routes = parse(text, content_id)
            _store(path, marshal.dumps(routes))
            return routes

    return parse_or_load


_WRAPPED = {
    "ansible.executor.module_common": ("recursive_finder", _remembering_files),
    "ansible.utils.collection_loader._collection_meta": ("_meta_yml_to_dict", _remembering_routes),
}


class _WrappingFinder:
    """Wraps a function once Ansible imports its module. An earlier import would read Ansible's configuration."""

    @staticmethod
    def find_spec(name, path, target=None):
        if name not in _WRAPPED:
            return None
        spec, (function, wrap) = PathFinder.find_spec(name, path), _WRAPPED[name]
        execute = spec.loader.exec_module

        def exec_module(module):
            execute(module)
            setattr(module, function, wrap(getattr(module, function)))

        spec.loader.exec_module = exec_module
        return spec


def _store(path, data):
    unfinished = f"{path}.{os.urandom(8).hex()}"
    try:
        os.makedirs(_CACHE, exist_ok=True)
        with open(unfinished, "wb") as file:
            os.fchmod(file.fileno(), 0o644)
            file.write(data)
        os.replace(unfinished, path)
    except OSError:  # an unprivileged user can only read the cache
        pass


builtins.compile = _compile_or_load
sys.meta_path.insert(0, _WrappingFinder)
gc.set_threshold(200_000)
atexit.register(gc.freeze)  # a process that exits need not search its objects for cycles
