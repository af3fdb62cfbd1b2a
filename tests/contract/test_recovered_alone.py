"""Nodes that keep running follow a shard that was recovered alone."""

from cluster import Cluster, answered, await_backups, place_with_key, read_as_a_group
from crema import barrier, run_ok, total, wait_until
from lost_changes import losing_changes
from microservices import Microservices


def place_all(node, first, count):
    phones = [f"010{first + n:08}" for n in range(count)]
    for phone in phones:
        place_with_key(node, phone)
    barrier(node)
    return phones


def timeline_in_tag(node, path):
    return answered(lambda: node.get(path)).headers["ETag"].split("-")[1]


def test_a_group_misses_no_new_event_and_etags_change(tmp_path, request):
    services = Microservices(tmp_path, groups=[["payment", "drink", "sale"]])
    request.addfinalizer(services.end)
    gateway, order = services.start().gateway, services.nodes["order"]
    kept = f"/orders/{place_with_key(gateway)}"
    with losing_changes(order):
        services.wait_until_whole()
        lost = place_all(gateway, 100, 10)
        assert set(lost) < set(read_as_a_group(gateway))
        before = timeline_in_tag(gateway, kept)
    order.start()
    services.wait_until_whole()
    new = place_all(gateway, 200, 20)
    assert read_as_a_group(gateway) == new
    assert [group["lag"] for group in answered(lambda: gateway.get("/actuator/groups")).json()] == [0]
    assert timeline_in_tag(gateway, kept) == timeline_in_tag(order, kept) != before


def test_all_shards_are_backed_up_in_the_new_timeline_of_the_first(make_node, tmp_path, request):
    (backup := tmp_path / "backup").mkdir()
    cluster = Cluster(tmp_path / "nodes", settings={"backup.url": backup, "cluster.shards": 2, "cluster.replicas": 1}, names=["n1", "n2"])
    request.addfinalizer(cluster.end)
    first, second = cluster.start().nodes.values()

    def timeline_at(node):
        return answered(lambda: node.get("/events", params={"from": "end"})).headers["Crema-Timeline"]

    def place_and_back_up(number):
        place_all(second, number, 8)
        await_backups(cluster)

    place_and_back_up(100)
    before = timeline_at(second)
    first.stop()
    run_ok("recover", "--yes", "--data", first.data, "--shard", 0)
    first.start()
    wait_until(lambda: timeline_at(second) == timeline_at(first) != before, "the new timeline")
    cluster.wait_for_members(cluster.nodes)
    place_and_back_up(200)
    restored = make_node({"cluster.shards": 2}, started=False)
    run_ok("restore", backup, "--data", restored.data)
    assert total(restored.start(), "orders") == 16
