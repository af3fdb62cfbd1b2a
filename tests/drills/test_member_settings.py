"""The nodes of a cluster give the same answers: they compare their settings, and share sign-outs."""

import shutil

import pytest

from browser import Browser
from cluster import Cluster, answered, await_status
from crema import run, wait_until
from microservices import Microservices
from people import People

TOKEN = {"http.managementToken": "drill"}


@pytest.fixture
def people(tmp_path):
    return People(tmp_path)


@pytest.fixture
def cluster(tmp_path, people):
    made = Cluster(tmp_path, settings={**TOKEN, **people.settings})
    yield made
    made.end()


def rejection_of(node):
    assert node.wait_for_exit() == 1
    # Another thread writes the log, so its last lines may follow the error.
    return [line for line in node.tail().splitlines() if not line.startswith(("info ", "warning "))][-1]


def differences(status):
    return [problem for problem in status["problems"] if ", but " in problem]


def test_a_node_without_sign_in_is_rejected_whenever_it_starts(cluster):
    n1, n2, n3 = cluster.nodes.values()
    keys = n3.settings.pop("security.keysFile")
    n3.launch()
    await_status(n3)
    n1.launch()
    assert "sign-in is not required here, but required on n1" in rejection_of(n3)

    n1.kill9()
    n3.settings["security.keysFile"] = keys
    cluster.start().end()
    del n3.settings["security.keysFile"]
    assert "sign-in is not required here, but required at its last start" in rejection_of(n3.launch())

    n1.launch(), n2.launch()
    shutil.rmtree(n3.data)
    assert rejection_of(n3.launch()).endswith("set cluster.allowOpen=sign-in")
    n1.await_ready()


def test_a_rolling_restart_opens_and_restricts(cluster, people):
    nodes = list(cluster.start().nodes.values())

    def roll(change, status):
        for node in nodes:
            change(node.settings)
            node.restart()
            assert answered(lambda: node.get("/orders")).status_code == status
            if node is nodes[0]:
                await_status(nodes[1], lambda status: any("sign-in is" in d and "on n1" in d for d in differences(status)), "the difference")
                assert "sign-in is" in run("cluster", "status", "--url", node.base, "--token", "drill").stdout
                assert "sign-in is" in node.get("/actuator/health", headers=node.as_manager).text
        for node in nodes:
            await_status(node, lambda status: not differences(status), "the nodes agree")

    roll(lambda settings: settings.update({"security.keysFile": "", "cluster.allowOpen": "sign-in"}), 200)
    roll(lambda settings: settings.update({"cluster.allowOpen": "", **people.settings}), 401)


def test_a_sign_out_holds_on_every_node(cluster, people):
    n1, n2, n3 = cluster.start().nodes.values()
    token = people.token("barista", sub="kim")

    def status_at(node):
        return answered(lambda: node.get("/drinks", headers={"Authorization": f"Bearer {token}"})).status_code

    assert status_at(n2) == 200
    n3.stop()
    browser = Browser(n1.base)
    assert browser.post("/session", json={"token": token}).ok
    assert browser.request("DELETE", "/session").status_code == 204
    assert status_at(n1) == status_at(n2) == 401
    n3.start()
    assert status_at(n3) == 401
    cluster.end()
    cluster.start()
    assert status_at(n1) == status_at(n2) == status_at(n3) == 401


@pytest.mark.parametrize("layout, name", [(Cluster, "n3"), (Microservices, "drink")])
def test_a_node_that_starts_alone_accepts_no_token_until_it_has_the_sign_outs(tmp_path, people, layout, name):
    cluster = layout(tmp_path, settings={**TOKEN, **people.settings})
    late = cluster.nodes[name]
    others = [node for node in cluster.nodes.values() if node is not late]
    signed_out, signed_in = (people.token("barista", sub=user) for user in ("kim", "lee"))

    def statuses_of(token):
        headers = {"Authorization": f"Bearer {token}", "Crema-Read": "local"}
        return {late.get("/drinks", headers=headers).status_code, late.get("/session", headers=headers).status_code,
                Browser(late.base).post("/session", json={"token": token}).status_code}

    try:
        cluster.start()
        late.stop()
        browser = Browser(others[0].base)
        assert browser.post("/session", json={"token": signed_out}).ok
        assert browser.request("DELETE", "/session").status_code == 204
        for node in others:
            node.kill9()
        await_status(late.launch())
        assert statuses_of(signed_out) == statuses_of(signed_in) == {503}

        for node in others:
            node.launch()
        wait_until(lambda: statuses_of(signed_in) == {200}, "the other token is accepted")
        assert late.get("/drinks", headers={"Authorization": f"Bearer {signed_out}"}).status_code == 401
    finally:
        cluster.end()


def test_a_node_does_not_wait_for_the_sign_outs_of_a_drained_node(tmp_path, people):
    cluster = Cluster(tmp_path, settings={**TOKEN, **people.settings, "cluster.shards": 2, "cluster.replicas": 1}, names=["n1", "n2"])
    headers = {"Authorization": f"Bearer {people.token('barista')}"}
    try:
        n1, n2 = cluster.start().nodes.values()
        assert run("cluster", "drain", "n2", "--url", n1.base, "--token", "drill").returncode == 0
        n2.stop()
        await_status(n2.launch())
        wait_until(lambda: n2.get("/session", headers=headers).status_code == 200, "the drained node accepts the token")

        cluster.end()
        assert n1.start().get("/drinks", headers=headers).status_code == 200
    finally:
        cluster.end()


def test_the_only_node_of_a_cluster_accepts_tokens_after_a_restart(tmp_path, people):
    cluster = Cluster(tmp_path, settings={**TOKEN, **people.settings}, names=["n1"])
    try:
        node = cluster.start().nodes["n1"]
        node.stop()
        assert node.start().get("/drinks", headers={"Authorization": f"Bearer {people.token('barista')}"}).status_code == 200
    finally:
        cluster.end()
