# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which files of a project the role ``schedule`` installs, and where Kubernetes keeps them."""

import base64
import json
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleFilterError
from ansible_collections.selfheal.cluster.plugins.filter import role_value
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.finder import find_project
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.pauses import ScheduledTopologies
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.project import Controller, Project, read_files

VAULT = "$ANSIBLE_VAULT;1.1;AES256\n6162\n"


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    write(tmp_path, dict.fromkeys(("hosts.yml", "sub/hosts.yml", "run"), "all: {}\n"))
    write(tmp_path, {"nodes.sh": "#!/bin/sh\n"})
    return tmp_path


def write(directory: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
        (directory / name).chmod(0o755 if text.startswith("#!") else 0o644)


def cluster_file(directory: Path, config: Any, name: str = "app.cluster.yml", **options: Any) -> list[str]:
    topology = {"strategy": "command" if "argv" in config else "inventory", "config": config, **options}
    write(directory, {name: json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": topology}})})
    return [str(directory / name)]


def project_of(inventories: list[str], *extra: str, **controller: Any) -> Project:
    return find_project(
        inventories, extra, Controller(**{"directory": str(Path(inventories[-1]).parent), **controller})
    )


def schedule_kubernetes(inventories: list[str], *arguments: Any, **options: Any) -> dict[str, Any]:
    return role_value.schedule_kubernetes(project_of(inventories)._asdict(), *arguments, **options)


@pytest.mark.parametrize(
    ("config", "copied", "expected"),
    [
        ({"sources": ["./hosts.yml", "/etc/hosts.d"]}, ["hosts.yml"], ["/etc/hosts.d"]),
        ({"sources": "hosts.yml, /etc/hosts.d"}, ["hosts.yml"], ["/etc/hosts.d"]),
        ({"sources": ["hosts.ini"], "directory": "/srv"}, [], ["/srv/hosts.ini"]),
        ({"sources": ["/srv/{{ stage }}.yml"]}, [], []),
        ({"sources": ["sub"]}, ["sub/hosts.yml"], []),
        ({"sources": ["{{ topology_directory }}/sub"]}, ["sub/hosts.yml"], []),
        ({"sources": ["nodes.sh"]}, ["nodes.sh"], []),
        ({"argv": ["sh", "nodes.sh", ".", "--json", "/not/a/file", "x" * 5000]}, ["nodes.sh"], []),
        ({"argv": ["./nodes.sh", "--from=sub/hosts.yml"]}, ["nodes.sh", "sub/hosts.yml"], []),
        ({"argv": ["/opt/nodes"]}, [], ["/opt/nodes"]),
    ],
)
def test_sources_and_programs_keep_their_relative_paths(
    directory: Path, config: Any, copied: list[str], expected: list[str]
) -> None:
    found = project_of(cluster_file(directory, config))
    assert (list(found.files), found.expected) == (["app.cluster.yml", *copied], expected)


@pytest.mark.parametrize(
    ("config", "fact"),
    [
        ({"sources": ["~/hosts.yml"]}, "home directory"),
        ({"sources": ["absent.yml"]}, "no such file"),
        ({"sources": ["."]}, "is a cluster file"),
        ({"sources": ["{{ stage }}.yml"]}, "schedule_files"),
        ("{{ shared }}", "schedule_files"),
        ({"argv": ["./hosts.yml"]}, "chmod"),
    ],
)
def test_source_file_that_would_be_missing_in_the_scheduled_run_is_rejected(
    directory: Path, config: Any, fact: str
) -> None:
    with pytest.raises(PluginError, match=rf"app\.cluster\.yml: topology 'chat': config.*{fact}"):
        project_of(cluster_file(directory, config))


def test_project_has_what_a_run_uses_and_nothing_else(tmp_path: Path) -> None:
    used = {
        "ansible.cfg": "[defaults]\nroles_path = roles\nvault_password_file = vault.txt\nfilter_plugins = filters\n"
        "[ssh_connection]\nssh_args = -F ssh/config\n[galaxy_server.own]\ntoken = hunter2\n",
        "ssh/config": "Host *\n  UserKnownHostsFile known_hosts\n  IdentityFile ~/.ssh/id_ed25519\n",
        "known_hosts": "",
        "deploy": "",
        "filters/own.py": "",
        "inventory/hosts.ini": "[kv]\nkv1 ansible_ssh_private_key_file=deploy\n",
        "inventory/group_vars/kv/main.yml": "pki: '{{ inventory_dir }}/../pki'\nca: '{{ pki }}/ca.pem'\n"
        "signer: '{{ pki }}/ca.key'\n",
        "inventory/group_vars/kv/vault.yml": VAULT,
        "pki/ca.pem": "",
        "pki/nodes/kv1.pem": "",
        "hooks/start.yml": "- template: {src: env.j2}\n- copy: {src: 'pki/nodes/{{ host }}.pem'}\n"
        "- include_role: {name: kv}\n- debug: {msg: vault.txt}\n- copy: {src: units/}\n",
        "hooks/files/units/kv.service": "",
        "hooks/templates/env.j2": "{% include 'common.j2' %}",
        "hooks/templates/common.j2": "",
        "roles/kv/meta/main.yml": "dependencies: [base]",
        "roles/base/tasks/main.yml": "",
    }
    unused = ("pki/ca.key", "vault.txt", "site.yml", "roles/web/tasks/main.yml", "inventory/.git/x", "inventory/hosts~")
    write(tmp_path, {**used, **dict.fromkeys(unused, "")})
    options = {"on_join": "hooks/start.yml", "driver_config": {"tls": {"ca_cert": "{{ ca }}"}}}
    inventories = ["inventory", *cluster_file(tmp_path, {"sources": ["inventory"]}, **options)]
    found = project_of(inventories, config_file=f"{tmp_path}/ansible.cfg", password_files=[f"{tmp_path}/vault.txt"])
    assert set(found.files) == {"app.cluster.yml", *used}
    assert found.encrypted == ["inventory/group_vars/kv/vault.yml"]
    config = next(content for path, content, _is_program in read_files(found, True) if path == found.config).decode()
    assert [word in config for word in ("ssh_args", "internal_poll", "vault", "hunter2")] == [True, True, False, False]


@pytest.mark.parametrize(
    ("hook", "host", "warnings"), [("on_join", "kv1", 1), ("on_join", "localhost", 0), ("on_event", "kv1", 0)]
)
def test_ssh_file_in_the_home_directory_is_reported_unless_the_trial_runs_the_hook(
    tmp_path: Path, hook: str, host: str, warnings: int
) -> None:
    login = "kv1 ansible_ssh_private_key_file=deploy ansible_ssh_common_args='-o UserKnownHostsFile=~/.ssh/kv'"
    write(tmp_path, {"hosts.ini": login, "deploy": "", "hook.yml": f"- {{ping: {{}}, delegate_to: {host}}}"})
    found = project_of(["hosts.ini", *cluster_file(tmp_path, {"sources": ["hosts.ini"]}, **{hook: "hook.yml"})])
    assert ["~/.ssh/kv is not installed" in one for one in found.warnings] == [True] * warnings


def test_files_outside_the_directory_and_reserved_names_move_the_top_of_the_copy(directory: Path) -> None:
    found = project_of(cluster_file(directory / "clusters", {"sources": ["../sub"]}))
    assert (list(found.files), found.directory) == (["clusters/app.cluster.yml", "sub/hosts.yml"], "clusters")
    found = project_of(cluster_file(directory, {"sources": ["run"]}))
    assert list(found.files) == [f"{directory.name}/app.cluster.yml", f"{directory.name}/run"]


def test_cluster_file_that_ansible_would_skip_is_rejected(directory: Path) -> None:
    write(directory, {"web.cluster.yml": "topologies: ["})
    with pytest.raises(PluginError, match=r"web\.cluster\.yml: is not valid YAML"):
        project_of(["web.cluster.yml", *cluster_file(directory, {"sources": ["sub"]})])


def test_symbolic_links_are_followed_and_broken_ones_are_rejected(directory: Path) -> None:
    inventories = cluster_file(directory, {"sources": ["sub"]})
    write(directory, {"shared/all.yml": "a: 1"})
    (directory / "sub/group_vars").symlink_to("../shared")
    assert "sub/group_vars/all.yml" in project_of(inventories).files
    for target, problem in (("absent", "no such file"), (".", "Remove the link")):
        (directory / "sub/link").symlink_to(target)
        with pytest.raises(PluginError, match=f"sub/link: .*{problem}"):
            project_of(inventories)
        (directory / "sub/link").unlink()


def test_schedule_without_a_vault_password_gets_no_vault_file_that_lies_beside_its_cluster_file(
    directory: Path,
) -> None:
    variables = {"group_vars/all/vault.yml": VAULT, "group_vars/web.yml": "", "host_vars/chat.yml": ""}
    write(directory, {**variables, "ansible.cfg": "[defaults]\nremote_user = deploy\n"})
    inventories = cluster_file(directory, {"argv": ["/opt/nodes"]})
    found = project_of(inventories, config_file=f"{directory}/ansible.cfg")
    assert list(found.files) == ["app.cluster.yml", "host_vars/chat.yml"]
    assert "ANSIBLE_VAULT_PASSWORD" in found.warnings[0]
    assert find_project(inventories, [], Controller(str(directory)), True).encrypted == ["group_vars/all/vault.yml"]


def test_kubernetes_keys_are_unique_and_programs_are_executable(directory: Path) -> None:
    inventories = cluster_file(directory, {"sources": ["hosts.yml", "sub", "nodes.sh"]})
    items = {item.pop("path"): item for item in schedule_kubernetes(inventories, "selfheal", "ops", 60)["public_items"]}
    assert (items["hosts.yml"], items["nodes.sh"]) == ({"key": "hosts.yml"}, {"key": "nodes.sh", "mode": 0o555})
    assert items["sub/hosts.yml"]["key"].endswith("-hosts.yml")


def test_file_that_is_used_as_a_secret_stays_out_of_the_config_map_unless_it_is_encrypted(directory: Path) -> None:
    inventories = cluster_file(
        directory, {"sources": ["hosts.yml"]}, driver_config={"cookie": "{{ lookup('file', 'x') }}"}
    )
    write(directory, {"x": "hunter2"})
    with pytest.raises(AnsibleFilterError, match="x: seems to contain a key or a password"):
        schedule_kubernetes(inventories, "selfheal", "ops", 60)
    write(directory, {"x": VAULT})
    assert schedule_kubernetes(inventories, "selfheal", "ops", 60)["files"]["x"] == VAULT


@pytest.mark.parametrize("kind", ["ConfigMap", "Secret"])
def test_project_beyond_the_size_limit_of_kubernetes_is_rejected(directory: Path, kind: str) -> None:
    write(directory, {"sub/large.ini": "10.0.0.1\n" * 120_000})
    inventories = cluster_file(directory, {"sources": ["sub"]})
    with pytest.raises(AnsibleFilterError, match=rf"in its {kind}, and Kubernetes allows 1024 KiB.* sub/large\.ini"):
        schedule_kubernetes(inventories, "selfheal", "ops", 60, sources_in_secret=kind == "Secret")


def test_kubernetes_schedule_includes_inventory_files_but_rejects_plaintext_secrets_in_them(directory: Path) -> None:
    def needs(text: str) -> dict[str, Any]:
        (directory / "hosts.yml").write_text(text)
        return schedule_kubernetes([*cluster_file(directory, {"sources": ["hosts.yml"]})], "selfheal", "ops", 60)

    text = "secret_key: '{{ key }}'\ntoken: !vault |\n  0\n# password: old\n"
    assert needs(text)["files"]["hosts.yml"] == text
    assert needs(text)["checksum"] != needs("all: {}")["checksum"]
    for secret in (
        "secret_key: hunter2",
        "one ansible_ssh_pass=hunter2",
        '{"api_token": "hunter2"}',
        "one rack=#4 erlang_cookie=hunter2",
        "url: https://user:hunter2@consul.example.net",
        "url: redis://:hunter2@10.0.0.1",
        "curl -H 'Authorization: Bearer hunter2'",
        "-----BEGIN PRIVATE KEY-----",
    ):
        with pytest.raises(AnsibleFilterError, match=r"hosts\.yml: line 2: .*ConfigMap.*sources_in_secret") as error:
            needs(f"# hosts\n{secret}")
        assert "hunter2" not in str(error.value)


def test_source_files_in_the_secret_are_not_scanned_and_keep_their_bytes(directory: Path) -> None:
    def needs(content: bytes, **options: Any) -> dict[str, Any]:
        (directory / "hosts.yml").write_bytes(content)
        files = [*cluster_file(directory, {"sources": ["hosts.yml"]})]
        return schedule_kubernetes(files, "selfheal", "ops", 60, sources_in_secret=True, **options)

    content = b"one password=hunter2\r\n\xff\x7f"
    found = needs(content)
    assert (list(found["files"]), found["binary_files"]) == (["app.cluster.yml"], {})
    assert base64.b64decode(found["secret_sources"]["hosts.yml"]) == content
    assert found["checksum"] != needs(b"two")["checksum"]
    assert needs(content, creates_secret=False)["checksum"] == needs(b"two", creates_secret=False)["checksum"]
    assert "hosts.yml" not in needs(content, secrets={"hosts.yml": "x"})["secret_sources"]


@pytest.mark.parametrize(
    "arguments",
    [
        ["--password=hunter2"],
        ["--token", "hunter2"],
        ["-setcookie", "hunter2"],
        ["curl", "-u", "admin:hunter2"],
        ["curl", "-uadmin:hunter2"],
        ["--token", "#hunter2"],
        ["mysql", "-uchat", "-phunter2"],
        ["redis-cli", "-a", "hunter2"],
        ["--dsn", "chat:hunter2@tcp(db:3306)/chat"],
        ["https://admin:hunter2@consul.example.net"],
        ["-c", "ERLANG_COOKIE=hunter2 list-nodes"],
    ],
)
def test_kubernetes_schedule_rejects_a_plaintext_secret_in_a_command(directory: Path, arguments: list[str]) -> None:
    files = [*cluster_file(directory, {"argv": ["/opt/nodes", *arguments]})]
    with pytest.raises(AnsibleFilterError, match=rf"config\.argv\[{len(arguments)}\]: .*schedule_secrets") as error:
        schedule_kubernetes(files, "selfheal", "ops", 60, sources_in_secret=True)
    assert "hunter2" not in str(error.value)


def test_kubernetes_schedule_accepts_a_command_that_only_refers_to_secrets(directory: Path) -> None:
    argv = [
        *("/opt/nodes", "--token-file", "/run/token", "--token", "{{ lookup('env', 'TOKEN') }}", "--no-password", "-v"),
        *("https://admin:{{ magic }}@example.net:8500/a@b", "--bypass", "cache", "--user", "1000:1000"),
        *("--no-password", "cmdb", "--cookie", "/run/secrets/cookie", "docker", "exec", "-u", "app:app"),
        *("mysql", "-P3306", "-p", "-p$PASSWORD", "--port=3306", "chat@tcp(db)/chat", "redis-cli", "-a", "$AUTH"),
        *("-c", 'list --password "$(cat $PASSWORD_FILE)" token=$TOKEN use_token=true'),
    ]
    assert schedule_kubernetes([*cluster_file(directory, {"argv": argv})], "selfheal", "ops", 60)["topologies"] == 1


def test_program_of_the_driver_external_is_installed_and_its_plain_secrets_are_refused(directory: Path) -> None:
    def with_secret(secret: str) -> Path:
        config = {"argv": ["sh", "nodes.sh"], "secrets": {"a": "{{ a }}", "b": secret}}
        topology = {"strategy": "static", "config": {"nodes": ["db"]}, "driver": "external", "driver_config": config}
        file = directory / "db.cluster.yml"
        file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"db": topology}}))
        return file

    file = with_secret("{{ b }}")
    assert list(project_of([str(file)]).files) == ["db.cluster.yml", "nodes.sh"]
    assert schedule_kubernetes([str(file)], "selfheal", "ops", 60)["topologies"] == 1
    with pytest.raises(AnsibleFilterError, match=r"driver_config\.secrets\.b: is a plain-text secret"):
        schedule_kubernetes([str(with_secret("hunter22"))], "selfheal", "ops", 60)


def test_shipped_program_needs_only_its_certificates(directory: Path) -> None:
    config = {"program": "patroni", "options": {"ca_cert": "pki/ca.pem", "client_key": "own.key"}}
    topology = {"strategy": "static", "config": {"nodes": ["db"]}, "driver": "external", "driver_config": config}
    cluster = json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"db": topology}})
    write(directory, {"db.cluster.yml": cluster, "pki/ca.pem": "a CA", "own.key": "a key", "patroni": "another file"})
    assert list(project_of([str(directory / "db.cluster.yml")]).files) == ["db.cluster.yml", "own.key", "pki/ca.pem"]


@pytest.mark.parametrize("text", ["keep: [kv3]", VAULT])
def test_vars_from_gets_the_group_variables_beside_the_cluster_file(directory: Path, text: str) -> None:
    """Without them, a scheduled run would silently use the inventory's value, and protect no member."""
    variables = {"sub/group_vars/all.yml": "keep: []", "group_vars/parent_of_kv.yml": text}
    write(directory, {**variables, "host_vars/kv1.yml": ""})
    found = project_of(cluster_file(directory, {"sources": ["sub"]}, vars_from="kv", policy={"protect": "{{ keep }}"}))
    assert set(found.files) == {"app.cluster.yml", "sub/hosts.yml", *variables}


def test_hosts_file_is_installed_if_the_project_does_not_ignore_its_extension(directory: Path) -> None:
    write(directory, dict.fromkeys(("sub/more.txt", "sub/hosts.bak", "sub/.hidden"), "kv3"))
    found = project_of(cluster_file(directory, {"sources": ["sub"]}), ignored_endings=(".bak",))
    assert list(found.files) == ["app.cluster.yml", "sub/hosts.yml", "sub/more.txt"]


@pytest.mark.parametrize(
    ("cookie", "file", "text"),
    [
        ("{{ magic }}", "group_vars/all.yml", "magic: hunter2"),
        ("{{ magic | trim }}", "group_vars/all.yml", "{magic: '{{ chat.word }}', chat: {word: hunter2}}"),
        ("{{ chat_cookie }}", "group_vars/all.yml", "chat_cookie: $hunter2"),
        ("{{ magic }}", "sub/hosts.ini", "[all:vars]\nmagic=hunter2"),
        (None, "group_vars/all.yml", "schedule_secrets: {MAGIC: hunter2}"),
        (None, "group_vars/all.yml", "{schedule_secrets: {MAGIC: '{{ magic }}'}, magic: hunter2}"),
        ("{{ lookup('file', 'extra/magic') }}", "extra/magic", "hunter2"),
    ],
)
def test_value_of_a_secret_stays_out_of_the_config_map_whatever_its_name(
    directory: Path, cookie: str | None, file: str, text: str
) -> None:
    write(directory, {"extra/other": "", file: text})
    found = project_of(cluster_file(directory, {"sources": ["sub"]}, driver_config={"cookie": cookie}), "extra")
    with pytest.raises(AnsibleFilterError, match=f"{file}: seems to contain a key or a password"):
        role_value.schedule_kubernetes(found._asdict(), "selfheal", "ops", 60)


def test_variables_that_only_refer_to_a_secret_may_be_in_the_config_map(directory: Path) -> None:
    text = "magic: '{{ chat.word }}'\nchat:\n  name: a\n  word: !vault |\n    0\nloop_token: '{{ loop_token }}'"
    write(directory, {"group_vars/all.yml": text})
    inventories = cluster_file(directory, {"sources": ["sub"]}, driver_config={"cookie": "{{ magic }}"})
    assert schedule_kubernetes(inventories, "selfheal", "ops", 60)["files"]["all.yml"] == text


@pytest.mark.parametrize("path", ["events.jsonl", "{{ topology_directory }}/events.jsonl"])
def test_events_file_in_the_project_is_rejected(directory: Path, path: str) -> None:
    """The trial does not open the file, but every scheduled run would fail on it or discard it."""
    assert project_of(cluster_file(directory, {"sources": ["sub"]}, events_file=f"/var/log/{path}")).files
    with pytest.raises(PluginError, match=r"events_file: .* Use an absolute path"):
        project_of(cluster_file(directory, {"sources": ["sub"]}, events_file=path))


@pytest.mark.parametrize(
    ("host", "variables", "options", "expected"),
    [
        ("lb1", "ansible_user: deploy", {}, True),
        ("'{{ item }}'", "ansible_connection: ssh", {}, True),
        ("lb1", "ansible_connection: local", {}, True),
        ("localhost", "ansible_user: deploy", {}, False),
        ("lb1", "ansible_ssh_private_key_file: /etc/key", {}, False),
        ("lb1", "ansible_ssh_common_args: -C -i /etc/key", {}, False),
        ("lb1", "ansible_ssh_private_key_file: ~/.ssh/deploy", {}, True),
        ("lb1", "ansible_ssh_common_args: -i ~/.ssh/deploy", {}, True),
        ("lb1", "ansible_password: '{{ secret }}'", {}, False),
        ("lb1", "ansible_connection: community.docker.docker", {}, False),
        ("'{{ item }}'", "ansible_user: deploy", {"pod_hosts": True}, False),
    ],
)
def test_hook_for_another_host_lacks_a_key_unless_the_project_names_a_login(
    directory: Path, host: str, variables: str, options: dict[str, bool], expected: bool
) -> None:
    write(directory, {"hook.yml": f"- ping:\n  delegate_to: {host}\n", "group_vars/all.yml": variables})
    inventories = cluster_file(directory, {"sources": ["hosts.yml"]}, on_event="hook.yml", **options)
    assert project_of(inventories).lacks_ssh_key is expected


@pytest.mark.parametrize("name", ["chat_webhook", "topology_policy", "vault_cookie"])
def test_vault_file_needs_its_password_only_if_a_run_uses_one_of_its_variables(directory: Path, name: str) -> None:
    write(directory, {"group_vars/all.yml": VAULT, "hook.yml": "- uri: {url: '{{ chat_webhook }}'}"})
    inventories = cluster_file(directory, {"argv": ["/opt/nodes"]}, on_event="hook.yml")
    controller = Controller(str(directory), decrypt=lambda _path: f"{name}: a")
    assert find_project(inventories, [], controller, True).encrypted
    if name == "vault_cookie":
        assert find_project(inventories, [], controller).warnings == []
    else:
        with pytest.raises(PluginError, match=f"need its variable {name}. Add ANSIBLE_VAULT_PASSWORD"):
            find_project(inventories, [], controller)


RANDOM = "x7Kq2mZp9Lw4Rt8Vb3Nc6Yd1"


@pytest.mark.parametrize(
    ("url", "is_secret"),
    [
        ("https://hooks.example.net/services/T0/B0/word", True),
        ("https://chat.example.net/hooks/word", True),
        (f"https://chat.example.net/bot1:{RANDOM}/send", True),
        ("https://ping.example.net/0f8fad5b-d9cb-469f-a165-70867728950e", True),
        ("https://chat.example.net/post?room=1&key=word", True),
        ("https://chat.example.net/post?sig=word", True),
        (f"https://{RANDOM}@git.example.net/a.git", True),
        ("{{ lookup('env', 'URL') or 'https://me:word@example.net' }}", True),
        ("https://example.net # or https://me:word@example.net", True),
        ("amqp://me:wo#rd@example.net", True),
        ("amqp://me:12w?o'rd@example.net", True),
        ("{{ 'amqp://%s:%s@example.net' | format(user, word) }}", False),
        ("{{ 'amqp://me:'~word~'@example.net' }}", False),
        ("https://example.net:8500?from=me@example.net", False),
        ("https://chat.example.net/hooks/{{ word }}", False),
        ("https://chat.example.net/post?key={{ word }}&monkey=1", False),
        ("https://me:{{ word }}@example.net:8500/a@b", False),
        ("ssh://git@git.example.net:22/a.git", False),
        (f"https://{RANDOM}.eks.example.net/v1/catalog/service/chat?dc=eu1", False),
        (f"https://git.example.net/raw/{'a1' * 20}/nodes.json", False),
        (f"https://example.net # see https://wiki.example.net/{RANDOM}", False),
    ],
)
@pytest.mark.parametrize("file", ["group_vars/all.yml", "app.cluster.yml"])
def test_url_with_a_credential_stays_out_of_the_config_map(
    directory: Path, file: str, url: str, is_secret: bool
) -> None:
    inventories = cluster_file(directory, {"sources": ["sub"]})
    cluster = f"topologies:\n  chat:\n    strategy: static\n    config:\n      nodes: >-\n        {url}\n"
    write(directory, {file: cluster if file == "app.cluster.yml" else f"place: >-\n  {url}\n"})
    with pytest.raises(AnsibleFilterError, match=f"{file}: line .*ConfigMap") if is_secret else nullcontext():
        schedule_kubernetes(inventories, "selfheal", "ops", 60)


@pytest.mark.parametrize(
    ("task", "variables", "refused"),
    [
        ("debug: {}", "chat_webhook: https://example.net/word", "all.yml"),
        ("{uri: {url: '{{ room }}'}, no_log: true}", "room: https://example.net/word", "all.yml"),
        ("{block: [uri: {headers: {X-Id: '{{ room }}'}}], no_log: true}", "room: word", "all.yml"),
        ("uri: {url_password: '{{ room }}'}", "room: word", "all.yml"),
        ("{uri: {url: 'https://example.net/word'}, no_log: true}", "room: word", "hook.yml"),
        ("uri: {body: {routing_key: '{{ room }}'}}", f"room: word{RANDOM}1234", "all.yml"),
        ("debug: {}", f"pagerduty_routing_key: word{RANDOM}1234", "all.yml"),
        ("publish: {routing_key: '{{ room }}'}", "{room: cluster.events, mail_routing_key: mail}", None),
        ("uri: {url: '{{ room }}'}", "room: https://example.net/word", None),
        ("{uri: {url: '{{ room }}/a', body: '{{ text }}'}, no_log: true}", "{room: 'https://a.test', text: a}", None),
    ],
)
def test_value_that_a_hook_hides_stays_out_of_the_config_map(
    directory: Path, task: str, variables: str, refused: str | None
) -> None:
    write(directory, {"hook.yml": f"- {task}", "group_vars/all.yml": variables})
    inventories = cluster_file(directory, {"sources": ["sub"]}, on_event="hook.yml")
    with pytest.raises(AnsibleFilterError, match=f"{refused}: .*ConfigMap") if refused else nullcontext():
        schedule_kubernetes(inventories, "selfheal", "ops", 60)
    assert "word" not in str(schedule_kubernetes(inventories, "selfheal", "ops", 60, sources_in_secret=True)["files"])


def test_proxy_password_stays_out_of_the_pods_manifest() -> None:
    def merge(**variable: Any) -> dict[str, Any]:
        given = {"containers": [{"name": "converge", "env": [{"name": "HTTPS_PROXY", **variable}]}]}
        return role_value.schedule_pod_spec({"containers": [{"name": "converge", "image": "a"}]}, "selfheal", given)

    with pytest.raises(AnsibleFilterError, match=r"containers\.env\.value: .*secretKeyRef") as error:
        merge(value="http://me:hunter2@proxy.test")
    assert "hunter2" not in str(error.value)
    assert merge(valueFrom={"secretKeyRef": {"name": "proxy", "key": "url"}})
    assert merge(value="http://proxy.test:3128")


@pytest.mark.parametrize("url", ["https://ci:hunter2@git.test/a/b.git", "https://git.test/a/b?token=hunter2"])
def test_public_record_has_no_credential_of_the_checkout(directory: Path, url: str) -> None:
    write(directory, {".git/config": f'[remote "origin"]\n\turl = {url}\n'})
    inventories = cluster_file(directory, {"sources": ["sub"]}, driver_config={"cookie": "hunter2"})
    record = ScheduledTopologies("selfheal", "host a", inventories, []).record
    assert "hunter2" not in str(record)
    assert record[:4] == ("selfheal", "host a", ["chat"], ["app.cluster.yml of a/b"])
