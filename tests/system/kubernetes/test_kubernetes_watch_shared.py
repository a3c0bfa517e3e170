# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One watch for several topologies of one process."""

from contextlib import ExitStack
from urllib.parse import quote

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.shared_watches import share_watches
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.watch import Watch

from tests.harness.kubernetes.double import KubeDouble
from tests.harness.kubernetes.watching import PODS, WAIT_TIMEOUT, WatchRecord, params_of, requests, watching
from tests.harness.leaks import ResourceSnapshot
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.double("a real cluster has no faults on demand, and does not count its watches")


def selecting(api: KubeDouble, stack: ExitStack, *names: str) -> list[WatchRecord]:
    """Start one watch per name with the selector ``app=<name>``, and wait until each has started."""
    record = [stack.enter_context(watching(params_of(api, selector=f"app={name}"))) for name in names]
    for one in record:
        one.await_change()
    return record


def test_each_topology_is_notified_only_of_its_own_pods(api: KubeDouble) -> None:
    held = ResourceSnapshot()
    with share_watches(), ExitStack() as stack:
        chat, shop = selecting(api, stack, "chat", "shop")
        wait_until(lambda: api.watches == 1, WAIT_TIMEOUT, "one watch")
        before = chat.changes
        api.add_pod("other", "10.1.0.3", labels={"app": "other"})
        api.add_pod("shop-1", "10.1.0.4", labels={"app": "shop"})
        shop.await_change()
        api.write("PATCH", "pods", None, "shop-1", {"metadata": {"labels": {"app": "none"}}})
        shop.await_change()
        assert chat.changes == before
        api.add_pod("chat-1", "10.1.0.5", labels={"app": "chat"})
        chat.await_change()
    held.await_threads()


def test_topologies_can_join_and_leave_a_shared_watch(api: KubeDouble) -> None:
    with share_watches(), ExitStack() as stack, ExitStack() as first:
        selecting(api, first, "chat")
        shop, again = selecting(api, stack, "shop", "shop")
        first.close()
        wait_until(lambda: api.watches == 1, WAIT_TIMEOUT, "one watch")
        api.add_pod("shop-1", "10.1.0.4", labels={"app": "shop"})
        shop.await_change()
        again.await_change()


def test_shared_watch_notifies_a_topology_only_if_all_its_labels_match(api: KubeDouble) -> None:
    name, instance = "app.kubernetes.io/name", "app.kubernetes.io/instance"
    with share_watches(), ExitStack() as stack:

        def selecting(selector: str) -> WatchRecord:
            return stack.enter_context(watching(params_of(api, selector=selector)))

        chat = selecting(f"{name}=chat,{instance}=a")
        shop = selecting(f"{name}=shop,{instance}=b")
        last = selecting(f"{instance}==c, {name}==chat")
        for record in (chat, shop, last):
            record.await_change()
        wait_until(lambda: api.watches == 1, WAIT_TIMEOUT, "one watch")
        before = chat.changes, shop.changes
        for pod in ("chat-b", "shop-a", "shop-c", "chat-c"):
            api.add_pod(pod, "10.1.0.3", labels=dict(zip((name, instance), pod.split("-"), strict=True)))
        last.await_change()
        assert (chat.changes, shop.changes) == before
        late = selecting(f"{name}=chat,{instance}=b")
        late.await_change()
        wait_until(lambda: api.watches == 1, WAIT_TIMEOUT, "one watch")
        api.remove_pod("chat-b")
        late.await_change()


def test_incompatible_selectors_get_separate_watches(api: KubeDouble) -> None:
    with share_watches(), ExitStack() as stack:
        for config in (
            {"selector": "app=chat"},
            {"selector": "app=chat", "namespace": "b"},
            {"selector": "app=chat", "field_selector": "status.phase=Running"},
            {"selector": "app in (chat, shop)"},
            {"selector": "app!=chat"},
            {"selector": "app=chat,tier!=web"},
            {"selector": "app=chat,app=shop"},
            {"selector": f"app={'a' * 64}"},
            {"selector": "app=chat", "lookup": "endpoints"},
            {},
        ):
            stack.enter_context(watching(params_of(api, **config))).await_change()
        wait_until(lambda: api.watches == 10, WAIT_TIMEOUT, "each watch")


def test_sixty_topologies_share_only_two_kubernetes_watches(api: KubeDouble) -> None:
    with share_watches(), ExitStack() as stack:
        selecting(api, stack, *(f"app-{number}" for number in range(60)))
        wait_until(lambda: api.watches == 2, WAIT_TIMEOUT, "two watches")
        assert all(len(stream.query["labelSelector"]) < 4096 for stream in requests(api)[1])


def test_shared_watch_is_split_if_its_selector_is_too_long_for_proxies(api: KubeDouble) -> None:
    with share_watches(), ExitStack() as stack:
        values = (f"{number:a>63}" for number in range(40))
        record = [
            stack.enter_context(watching(params_of(api, selector=f"a={value},b={value},c={value}"))) for value in values
        ]
        for one in record:
            one.await_change()
        wait_until(lambda: api.watches == 2, WAIT_TIMEOUT, "two watches")
        assert all(len(quote(stream.query["labelSelector"])) < 7000 for stream in requests(api)[1])


def test_shared_watch_reports_an_error_and_its_recovery_to_each_topology(api: KubeDouble) -> None:
    api.restrict([{**PODS, "verbs": ["list"]}])
    with share_watches(), ExitStack() as stack:
        topologies = [stack.enter_context(watching(params_of(api, selector=f"app={name}"))) for name in "ab"]
        for record in topologies:
            record.await_line("must allow the verb 'watch' on 'pods' of")
        api.restrict(None)
        for record in topologies:
            record.await_line("works again")
            record.await_change()


def test_unexpected_watch_error_reaches_every_topology(api: KubeDouble, monkeypatch: pytest.MonkeyPatch) -> None:
    async def run(_watch: Watch) -> None:
        raise RuntimeError("can't start new thread")

    monkeypatch.setattr(Watch, "run", run)
    with share_watches(), ExitStack() as stack:
        topologies = [stack.enter_context(watching(params_of(api, selector=f"app={name}"))) for name in "ab"]
        wait_until(lambda: all(record.error for record in topologies), WAIT_TIMEOUT, "the end of both")
        assert all("new thread" in str(record.error) for record in topologies)
