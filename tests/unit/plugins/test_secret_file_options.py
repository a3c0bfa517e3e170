# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a secret which was put in place of its file's path appears in no result, file or log."""

import json
import os
import syslog
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.cookie import load_cookie
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.programs import galera, patroni
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Spec
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies
from ansible_collections.selfheal.cluster.plugins.modules import membership

from tests.harness.certificates import CertificateAuthority

MARK = "zqxsecret"
SLIPS = {
    "missing": MARK,
    "too_long": MARK * 600,
    "lines": f"-----BEGIN PRIVATE KEY-----\n{MARK}/a\ntoken: {MARK}\n",
    "nul": f"{MARK}\0",
    "directory": f"{MARK}.d",
}
NOT_FOR_SECRETS = {"ansible_directory", "backup", "directory", "hosts_file"}
"""Every other option of the type path, also a future one, must hide its value."""
OF_PROGRAMS = {
    "galera": [("options", key) for key in galera.TLS_OPTIONS[1:]],
    "patroni": [("options", key) for key in patroni.TLS_OPTIONS[1:]],
    "mongodb": [("options", "client", key) for key in ("tlsCAFile", "tlsCRLFile", "tlsCertificateKeyFile")],
}
SOURCE_CONFIGS = {
    "kubernetes": {"host": "https://127.0.0.1:1", "service_name": "chat", "node_basename": "chat"},
    "inventory": {"sources": ["hosts"], "node_basename": "chat"},
}


def find_file_options(spec: Spec, path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    for name, option in spec.items():
        if "path" in (option.get("type"), option.get("elements")) and name not in NOT_FOR_SECRETS:
            yield *path, name
        yield from find_file_options(option.get("options", {}), (*path, name))


CASES = [
    *(
        (name, (section, *path))
        for section, registry in (("config", strategies), ("driver_config", drivers))
        for name in registry.NAMES
        for path in find_file_options(registry.get_declared_options(name).spec)
    ),
    *((program, ("driver_config", *path)) for program, paths in OF_PROGRAMS.items() for path in paths),
]


@pytest.fixture
def converge(tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> Any:
    """Return a function that runs the module, and returns all that it has printed, logged and stored."""
    logged: list[str] = []
    monkeypatch.setattr(syslog, "syslog", lambda _priority, line: logged.append(line))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "hosts").write_text("127.0.0.1\n")
    (tmp_path / SLIPS["directory"]).mkdir()

    def run(options: dict[str, Any]) -> str:
        stored = {"memory": str(tmp_path / "state"), "events_file": str(tmp_path / "events")}
        verbose = {"_ansible_inject_invocation": True, "_ansible_verbosity": 3}
        with patch_module_args({"topology": "chat", **stored, **verbose, **options}), pytest.raises(SystemExit):
            membership.main()
        files = (one.read_text(errors="replace") for one in tmp_path.rglob("*") if one.is_file())
        return "".join([*capsys.readouterr(), *logged, *files])

    return run


def build_options(owner: str, path: tuple[str, ...], value: Any) -> dict[str, Any]:
    options: dict[str, Any] = {"strategy": "static", "config": {"nodes": ["chat@127.0.0.1:1"]}, "driver_config": {}}
    if owner in OF_PROGRAMS:
        options |= {"driver": "external", "driver_config": {"program": owner}}
    elif owner in strategies.NAMES:
        options |= {"strategy": owner, "config": dict(SOURCE_CONFIGS[owner]), "driver_config": {"cookie": "y" * 9}}
        if path[-1] == "kubeconfig":
            del options["config"]["host"]
    else:
        needs_cookie = "cookie" in drivers.get_declared_options(owner).names and path[-1] != "cookie_file"
        options |= {"driver": owner, "driver_config": {"cookie": "y" * 9} if needs_cookie else {}}
    section = options
    for key in path[:-1]:
        section = section.setdefault(key, {})
    section[path[-1]] = [value] if path[-1] == "vault_ids" else value
    return options


def test_declarations_have_the_known_options() -> None:
    names = {path[-1] for _owner, path in CASES}
    assert names >= {"ca_cert", "client_cert", "client_key", "cookie_file", "kubeconfig", "vault_ids"}


@pytest.mark.parametrize("slip", SLIPS)
@pytest.mark.parametrize(("owner", "path"), CASES, ids=[".".join((owner, *path)) for owner, path in CASES])
def test_error_names_the_option_and_not_its_value(
    converge: Any, tmp_path: Path, owner: str, path: tuple[str, ...], slip: str
) -> None:
    options = build_options(owner, path, SLIPS[slip])
    if path[-2:] == ("tls", "client_key"):
        authority = CertificateAuthority(tmp_path)
        options["driver_config"]["tls"]["client_cert"] = str(authority.issue("me"))
    written = converge(options)
    assert MARK not in written
    assert ".".join(path[1:] if owner in OF_PROGRAMS else path) in written


@pytest.mark.parametrize("variable", ["KUBECONFIG", "K8S_AUTH_KUBECONFIG"])
def test_text_in_place_of_a_kubeconfig_variable_is_not_shown(
    converge: Any, monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    options = build_options("kubernetes", ("config", "kubeconfig"), None)
    monkeypatch.setenv(variable, SLIPS["lines"])
    written = converge(options)
    assert MARK not in written
    assert "config.kubeconfig" in written


@pytest.mark.parametrize("text", ["apiVersion: v1\nkind: Config\n", f"users:\n- token: {MARK * 600}", '{"users": []}'])
def test_text_in_the_kubeconfig_variable_gets_the_advice_to_give_a_path(
    converge: Any, monkeypatch: pytest.MonkeyPatch, text: str
) -> None:
    monkeypatch.setenv("KUBECONFIG", text)
    assert "must be a file's path" in converge(build_options("kubernetes", ("config", "kubeconfig"), None))


@pytest.mark.parametrize("slip", SLIPS)
@pytest.mark.parametrize("key", ["certificate-authority", "client-certificate", "client-key", "tokenFile", "exec"])
def test_error_names_the_key_of_a_kubeconfig_and_not_its_value(
    converge: Any, tmp_path_factory: pytest.TempPathFactory, key: str, slip: str
) -> None:
    user: dict[str, Any] = {}
    if key == "exec":
        plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "true", "interactiveMode": "Never"}
        key, user = "certificate-authority", {"exec": {**plugin, "provideClusterInfo": True}}
    cluster = {"server": "https://127.0.0.1:1"}
    (cluster if key == "certificate-authority" else user)[key] = SLIPS[slip]
    content = {
        "current-context": "a",
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": cluster}],
        "users": [{"name": "a", "user": user}],
    }
    path = tmp_path_factory.mktemp("kube") / "config"
    path.write_text(json.dumps(content))
    path.with_name(SLIPS["directory"]).mkdir()
    written = converge(build_options("kubernetes", ("config", "kubeconfig"), str(path)))
    assert MARK not in written
    assert f"move it to {'token' if key == 'tokenFile' else f'{key}-data'}" in written


def test_kubeconfig_of_the_state_is_not_shown(converge: Any) -> None:
    options = build_options("erlang", ("driver_config", "timeout"), "1")
    written = converge({**options, "memory": f"kubernetes://ops?kubeconfig={MARK}"})
    assert MARK not in written
    assert "there is no file" in written


def test_forbidden_file_is_not_shown(tmp_path: Path) -> None:
    (tmp_path / MARK).touch(0)
    user = os.geteuid()
    os.seteuid(user or 65534)
    try:
        with pytest.raises(OptionError, match="cookie_file: .*Permission denied") as caught:
            load_cookie({"cookie": None, "cookie_file": str(tmp_path / MARK)})
    finally:
        os.seteuid(user)
    assert MARK not in str(caught.value)


def test_file_that_exists_is_named(converge: Any, tmp_path: Path) -> None:
    (tmp_path / "empty").touch()
    written = converge(build_options("erlang", ("driver_config", "cookie_file"), "empty"))
    assert "'empty' does not contain exactly one line" in written
