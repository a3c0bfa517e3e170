# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Kubernetes service account with which AWX's jobs reach their state, and the credential that holds its token."""

from base64 import b64decode
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._model.names import abbreviate_names
from ..._inventory.source_options import PluginError
from .attachments import is_named
from .client import PAGE_SIZE, AwxObject
from .options import AwxOptions
from .session import Result, Session, parse_variables

type KubernetesObject = Mapping[str, Any]

CREDENTIAL_TYPE = "OpenShift or Kubernetes API Bearer Token"
_OWNER = "selfheal.cluster/awx"
"""Two AWX servers may have schedules of one name, and neither may revoke the other's token."""
_RBAC = "rbac.authorization.k8s.io"
_IN_EVERY_NAMESPACE = ("kube-root-ca.crt", "openshift-service-ca.crt", "istio-ca-root-cert")


def describe_account(options: AwxOptions, job_template: AwxObject) -> Result:
    """Return the account's name and objects, and the namespace in which the jobs have had their state so far."""
    name, namespace = _account_name(options), options.state_namespace
    labels = {"name": "selfheal-cluster", "instance": options.name, "component": "awx", "managed-by": "ansible"}
    annotations = {_OWNER: options.login.server}
    metadata = {
        "name": name,
        "namespace": namespace,
        "labels": {f"app.kubernetes.io/{key}": value for key, value in labels.items()},
        "annotations": annotations,
    }
    objects = [
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "Role",
            "metadata": metadata,
            # Topologies come and go with the repository, so the Role cannot name their ConfigMaps.
            "rules": [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list", "create", "update"]}],
        },
        {
            "apiVersion": f"{_RBAC}/v1",
            "kind": "RoleBinding",
            "metadata": metadata,
            "roleRef": {"apiGroup": _RBAC, "kind": "Role", "name": name},
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}],
        },
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "type": "kubernetes.io/service-account-token",
            "metadata": {**metadata, "annotations": {**annotations, "kubernetes.io/service-account.name": name}},
        },
    ]
    memory = str(parse_variables(job_template, "extra_vars").get("converge_default_memory") or "")
    return {"name": name, "objects": objects, "earlier_namespace": memory.partition("kubernetes://")[2]}


def report_abandoned_account(session: Session, earlier_namespace: str) -> None:
    """Name an account that the schedule no longer uses. Today's kubeconfig may select another cluster, so it stays."""
    if earlier_namespace not in ("", session.options.state_namespace):
        session.notices.append(
            f"the jobs had their state in the namespace {earlier_namespace}, which schedule_awx_state_namespace does "
            "not name. The state stays there, and its token stays valid. To revoke the token, run: "
            + _revoke_command(session.options, earlier_namespace)
        )


def check_account(
    session: Session, existing: Sequence[KubernetesObject], earlier_namespace: str, config_maps: Sequence[str] = ()
) -> Result:
    """Return the kinds of objects that the role created (``own``), and the kinds to create again (``stale``).

    :param existing: the objects in the namespace that have the account's name.
    :param config_maps: the names of the namespace's ConfigMaps that hold no state.
    :raises PluginError: the account cannot be created, or the jobs could not use it.
    """
    options = session.options
    own = [one["kind"] for one in existing if _annotations(one).get(_OWNER) == options.login.server]
    if options.is_present:
        if foreign := [one["kind"] for one in existing if one["kind"] not in own]:
            raise PluginError(
                f"schedule_awx_state_namespace: {options.state_namespace} already has the {', '.join(foreign)} "
                f"{_account_name(options)}, which this role did not create for the AWX at {options.login.server}. "
                "Choose another namespace, or delete those objects if nothing uses them."
            )
        _check_no_other_token(session)
        _check_other_config_maps(session, config_maps, bool(own))
        if earlier_namespace not in ("", options.state_namespace):
            session.warnings.append(
                f"the state in {earlier_namespace} is not copied, so its pauses, holds and maintenance no longer "
                "apply. Set them again, and change the option memory in each topology that names that namespace"
            )
    if earlier_namespace == options.state_namespace and not own:
        _check_same_cluster(session)
    stale = _find_stale_kinds({one["kind"]: one for one in existing}) if options.is_present else []
    if "ServiceAccount" in stale:
        session.notices.append(
            f"the Secret {_account_name(options)} is missing, so the service account is replaced too. Otherwise "
            "Kubernetes would issue the previous token again."
        )
    return {"own": own, "stale": stale}


def _check_other_config_maps(session: Session, names: Sequence[str], has_account: bool) -> None:
    """Refuse a new token that could reach more than the state.

    An existing token causes only a warning, because a refusal would not take its access away.
    """
    if others := sorted(set(names).difference(_IN_EVERY_NAMESPACE)):
        problem = (
            "schedule_awx_state_namespace: the jobs' token may read and change every ConfigMap in "
            f"{session.options.state_namespace}, including {abbreviate_names(others)}. Give the state a namespace of "
            "its own"
        )
        if not has_account:
            raise PluginError(f"{problem}, or create the token with kubectl, as the guide for AWX shows")
        session.warnings.append(
            f"{problem}. A new namespace starts with an empty state, so move only without a pause, hold or maintenance"
        )


def find_credential(session: Session, job_template: AwxObject) -> AwxObject:
    """Return the credential for the token, or an empty dictionary. It may belong to someone else.

    Users attach the credential to their own templates, so the role renames and updates it, and never replaces it.
    """
    options = session.options
    query = {"credential_type__name": CREDENTIAL_TYPE, "organization__name": options.organization}
    tokens = session.client.all("credentials", page_size=PAGE_SIZE, **query)
    attached = [one["id"] for one in job_template.get("summary_fields", {}).get("credentials", ())]
    named = [one for one in tokens if one["name"] == options.name_of("state")]
    lasting = (one for one in tokens if not one["name"].startswith(options.trial_prefix))
    own = sorted(filter(options.owns, lasting), key=lambda one: one["id"] not in attached)
    return next(iter(named or own), {})


def describe_credential(session: Session, secret: Mapping[str, str], host: str, ca_cert: str) -> Result:
    """Return the type and the inputs of the credential. The result includes the token.

    :param secret: the data of the token's Secret.
    :param ca_cert: the certificates with which the role verifies the API server, if the user gave any.
    """
    authorities = (b64decode(secret.get("ca.crt", "")).decode().strip(), ca_cert)
    inputs = {
        "host": host,
        "bearer_token": b64decode(secret["token"]).decode(),
        "verify_ssl": True,
        "ssl_ca_cert": "\n".join(filter(None, authorities)),
    }
    return {"type": CREDENTIAL_TYPE, "inputs": inputs}


def _find_stale_kinds(existing: Mapping[str, KubernetesObject]) -> list[str]:
    """Return the half of an account and its Secret that has outlived the other.

    A token is checked only against the two names and the account's UID. A new Secret for the same account would
    therefore make a revoked token valid again.
    """
    account, secret = existing.get("ServiceAccount"), existing.get("Secret")
    if not secret:
        return ["ServiceAccount"] if account else []
    issued_for = _annotations(secret).get("kubernetes.io/service-account.uid")
    return [] if account and issued_for in (None, account["metadata"]["uid"]) else ["Secret"]


def _check_no_other_token(session: Session) -> None:
    options = session.options
    for option, listed in (("credentials", options.credentials), ("rolling_credentials", options.rolling_credentials)):
        query = {"page_size": PAGE_SIZE, "credential_type__name": CREDENTIAL_TYPE}
        tokens = session.client.all("credentials", **query) if listed else []
        if others := [one["name"] for one in tokens if is_named(one, listed)]:
            raise PluginError(
                f"schedule_awx_{option}: {', '.join(others)}: a job can have only one credential for Kubernetes, and "
                "schedule_awx_state_namespace creates one. Remove one of the two options."
            )


def _check_same_cluster(session: Session) -> None:
    """Fail if the jobs have a token for another cluster. They would lose their pauses, holds and pending changes."""
    options = session.options
    tokens = [one for one in session.list_own("credentials") if {"bearer_token", "host"} <= one["inputs"].keys()]
    if not tokens:
        return
    mismatch = (
        f"the jobs keep their state at {tokens[0]['inputs']['host']}, but the Kubernetes cluster that you have "
        f"selected has no account {_account_name(options)} in the namespace {options.state_namespace}."
    )
    if options.is_present:
        raise PluginError(
            f"{mismatch} Nothing was changed. Check your kubeconfig's context. If the account was deleted, or the "
            f'state is meant to move, delete the credential "{tokens[0]["name"]}" in AWX, run the role again, and '
            "attach the new credential to any templates of your own."
        )
    session.notices.append(
        f"{mismatch} If that is another cluster, the token stays valid. To revoke it, run there: "
        + _revoke_command(options, options.state_namespace)
    )


def _account_name(options: AwxOptions) -> str:
    return f"{options.name}-awx"


def _annotations(item: KubernetesObject) -> Mapping[str, str]:
    return item["metadata"].get("annotations") or {}


def _revoke_command(options: AwxOptions, namespace: str) -> str:
    return f"kubectl -n {namespace} delete serviceaccount,role,rolebinding {_account_name(options)}"
