"""A listener without authentication serves only the node's user and root, and no page of another site (docs/reference/permissions.md)."""

import contextlib
import http.client
import os
import socket
import struct

import pytest

from cluster import Cluster
from crema import DEADLINE_S, await_log, free_port, order_body, place, total

NOBODY = 65534
ANOTHER_SITE = {"Sec-Fetch-Site": "cross-site"}


def connect_as(user, port):
    if os.geteuid() != 0:
        pytest.skip("only root can connect as another user")
    os.seteuid(user)
    try:
        connection = socket.socket()  # a socket belongs to the user that has created it
    finally:
        os.seteuid(0)
    connection.settimeout(DEADLINE_S)
    connection.connect(("127.0.0.1", port))
    return connection


def get_as(user, node, path):
    with contextlib.closing(http.client.HTTPConnection("localhost")) as client:
        client.sock = connect_as(user, node.port)
        client.request("GET", path)
        answer = client.getresponse()
        return answer.status, answer.read().decode()


def is_answered(connection, request):
    with connection, contextlib.suppress(ConnectionError):
        connection.sendall(request)
        return connection.recv(1) != b""
    return False


@pytest.mark.every_layout
def test_another_user_gets_no_data_and_no_management(node):
    place(node)
    for path in ("/orders", "/events", "/actuator/contexts", "/actuator/health"):
        status, text = get_as(NOBODY, node, path)
        assert status == 403 and "another user" in text, path
        assert get_as(0, node, path)[0] == 200


def test_security_insecure_admits_other_users_but_not_to_management(make_node):
    node = make_node({"security.insecure": "true"})
    assert get_as(NOBODY, node, "/orders")[0] == 200
    assert get_as(NOBODY, node, "/actuator/contexts")[0] == 403


def test_the_kafka_listener_closes_the_connection_of_another_user(make_node):
    port = free_port()
    node = make_node({"kafka.listen": f"127.0.0.1:{port}"})
    api_versions = struct.pack(">ihhih", 10, 18, 0, 1, -1)
    assert is_answered(connect_as(0, port), api_versions)
    assert not is_answered(connect_as(NOBODY, port), api_versions)
    await_log(node, "another user")


def test_a_cluster_port_without_tls_rejects_the_hello_of_another_user(tmp_path):
    with Cluster(tmp_path, settings={"cluster.tls": "false"}, names=["n1", "n2"]) as cluster:
        for node in cluster.nodes.values():
            node.settings = {name: value for name, value in node.settings.items() if not name.endswith("File")}
        n1, n2 = cluster.nodes.values()
        port = int(n1.settings["cluster.listen"].rpartition(":")[2])
        with socket.create_server(("127.0.0.1", port)) as in_place_of_n1:
            in_place_of_n1.settimeout(DEADLINE_S)
            n2.launch()
            with in_place_of_n1.accept()[0] as from_n2:
                hello = from_n2.recv(65536)
            n2.kill9()
        n1.launch()
        await_log(n1, "waiting for all nodes")
        assert not is_answered(connect_as(NOBODY, port), hello)
        assert is_answered(connect_as(0, port), hello)


@pytest.mark.every_layout
def test_a_page_of_another_site_can_only_link_to_the_pages(node):
    place(node)
    orders = total(node, "orders")
    for path in ("/orders/1", "/orders/999", "/events?group=billing", "/actuator/health"):
        answer = node.get(path, headers=ANOTHER_SITE)
        assert answer.status_code == 403 and "http.corsOrigins" in answer.json()["detail"], path
    assert node.post("/orders", json=order_body(), headers={"Origin": "https://other.example"}).status_code == 403
    assert total(node, "orders") == orders
    for path in ("/", "/ui/"):
        assert node.get(path, headers=ANOTHER_SITE).status_code == node.get(path).status_code
