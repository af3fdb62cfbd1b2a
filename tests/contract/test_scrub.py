"""Corruption of stored data is reported before a client requests that data."""

import json

from crema import await_metric, barrier, place, run, wait_until


def test_a_flipped_bit_is_found_while_the_node_serves_what_is_whole(make_node):
    node = make_node()
    product = "a coffee that is spoilt"
    whole, spoilt = place(node), place(node, product=product)
    barrier(node)
    node.stop()
    data = node.data / "shard-0" / "data.mdb"
    content = data.read_bytes()
    in_row = bytes([0x76, 0xF7, len(product)]) + product.encode()  # as the field productName: the report's index has the name, too
    assert in_row in content
    data.write_bytes(content.replace(in_row, in_row.replace(b"spoilt", b"spoilu")))
    node.start()
    storage = wait_until(lambda: damaged(node), "damaged values in health")
    assert storage["status"] == "DEGRADED"
    assert node.get("/actuator/health/readiness").status_code == 200
    assert node.get(f"/orders/{whole}").status_code == 200
    assert node.get(f"/orders/{spoilt}").status_code == 500
    place(node)

    await_metric(node, "crema_scrub_rounds_total 1")
    found = damaged(node)["damagedValues"]
    assert f"crema_damaged_values {found}" in node.get("/actuator/prometheus").text
    node.stop()
    lines = [json.loads(line) for line in (node.data / "logs" / "crema.log").read_text().splitlines()]
    told = [line["error"] for line in lines if line.get("message") == "stored data is damaged"]
    assert len(told) == len(set(told)) == found
    assert any(f"id {spoilt} in 'state' is damaged" in what and "crema restore" in what for what in told), told
    assert run("verify", "--data", node.data).returncode == 1


def damaged(node):
    storage = node.get("/actuator/health").json()["components"]["storage"]
    return storage if storage["damagedValues"] > 0 else None
