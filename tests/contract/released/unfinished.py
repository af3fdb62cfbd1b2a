"""Writes the data of a cluster and of microservices that are killed while they have unfinished work. make.py calls it.

Each function fills a directory with `killed/NODE`, the continuous backup `backup`, and `expected.json`. That file has the time of the
kill, the events, and the rows that the unfinished work does not change.
"""

import concurrent.futures
import datetime
import json
import secrets
import shutil

from cluster import answered, await_backups, place_with_key
from crema import all_events, all_rows, assert_invariants_hold, await_backup, barrier, dead_letters, inject, order_body, run_ok, wait_until
from erasure import forget
from losses import await_open_items
from released_systems import ERASED_EMAIL, ERASED_PHONE, IMPORTED_PHONES, define_nodes, import_orders, payment_gateway


def rows_by_path(node, collections):
    barrier(node)
    rows = {f"/{name}/{row_id}": row for name in collections for row_id, row in all_rows(node, name)}
    return {path: {field: value for field, value in row.items() if field != "_links"} for path, row in rows.items()}


def kill_and_save(whole, directory, expected):
    for node in whole.nodes.values():
        node.pause()  # so that no node reacts to the death of another
    whole.end()
    for name, node in whole.nodes.items():
        shutil.copytree(node.data, directory / "killed" / name)
    (directory / "expected.json").write_text(json.dumps({**expected, "killedAt": datetime.datetime.now(datetime.UTC).isoformat()}))


def write_cluster(directory, scratch):
    """Three nodes with three shards and an encrypted backup. They have timers, a call that has failed once, and an erasure."""
    (directory / "backup").mkdir()
    (directory / "backup.key").write_text(secrets.token_hex(32))
    backup = {"backup.url": directory / "backup", "backup.keyFile": directory / "backup.key"}
    with payment_gateway() as gateway, define_nodes("cluster", scratch, {**backup, "gateway.url": gateway.url}) as whole:
        node = whole.start().nodes["n1"]

        def create(path, body):
            answer = answered(lambda: node.post(path, json=body, headers={"Idempotency-Key": next(iter(body.values()))}))
            assert answer.status_code == 201, answer.text
            return answer.json()["id"]

        plan = create("/plans", {"name": "Monthly", "price": {"amount": 1800, "currency": "EUR"}})
        *_, erased = [
            create("/subscriptions", {"email": email, "planId": plan}) for email in ("a@example.com", "b@example.com", ERASED_EMAIL)
        ]
        assert node.post(f"/subscriptions/{erased}/cancel").ok
        barrier(node)
        forget(node, f"email={ERASED_EMAIL}")
        rows = rows_by_path(node, ["plans", "subscriptions", "invoices"])

        gateway.is_up = False
        create("/subscriptions", {"email": "waiting@example.com", "planId": plan})
        call = wait_until(lambda: next((c for c in gateway.charges if c["email"] == "waiting@example.com"), None), "the first attempt")
        events = all_events(node)
        await_backups(whole)
        kill_and_save(whole, directory, {"rows": rows, "events": events, "call": call})


def lose_a_payment(whole, scratch):
    """Returns the id of the order whose payment is lost, which is an open item."""
    payment = whole.nodes["payment"]
    payment.kill9()
    shutil.copytree(payment.data, scratch / "snapshot")
    payment.launch()
    whole.wait_until_whole()
    order = place_with_key(whole.gateway, "01020000000")
    assert_invariants_hold(whole.gateway)
    payment.kill9()
    shutil.rmtree(payment.data)
    shutil.move(scratch / "snapshot", payment.data)
    run_ok("recover", "--data", payment.data, "--yes")
    payment.launch()
    whole.wait_until_whole()
    assert list(await_open_items(whole.gateway)) == [f"order/{order}"]
    return order


def write_microservices(directory, scratch):
    """The cafeteria with a plain backup. It has an erasure, an open item, an unfinished import, a dead letter, a message and intents."""
    with define_nodes("microservices", scratch, {"faults.enabled": "true"}) as whole, concurrent.futures.ThreadPoolExecutor() as pool:
        node = whole.start().gateway
        place_with_key(node, "01010000000")
        place_with_key(node, ERASED_PHONE)
        barrier(node)
        forget(node, f"phoneNumber={ERASED_PHONE}")
        open_order = lose_a_payment(whole, scratch)

        # The backup begins only now, because the recovery would have found the lost payment in it.
        whole.end()
        (directory / "backup").mkdir()
        for member in whole.nodes.values():
            member.settings["backup.url"] = directory / "backup"
        whole.start()
        assert "orders.jsonl:2" in import_orders(node, IMPORTED_PHONES).stderr
        rows = rows_by_path(node, ["orders", "payments", "sales", "drinks", "mypages"])

        inject(node, target="drink", kind="throw", count=5)
        dead_order = place_with_key(node, "01030000000")
        wait_until(lambda: dead_letters(node), "the dead letter")
        barrier(node)
        inject(node, target="drink", kind="hang")
        waiting_order = place_with_key(node, "01040000000")
        events = all_events(node)
        await_backups(whole)

        # The coordinator cannot commit, so its participants keep their intents.
        shard_of_order = next(m for m in whole.status(node)["microservices"] if m["name"] == "order")["shards"][0]
        slow = {"target": "journal", "kind": "slow", "delayMinMs": 60_000, "delayMaxMs": 60_000}
        assert node.post(f"/actuator/faults?shard={shard_of_order}", json=slow, headers=node.as_manager).ok
        pool.submit(node.post, "/orders", json=order_body("01050000000"))

        def locked():
            return {lock["aggregate"].partition("/")[0] for lock in node.get("/actuator/locks").json()["locks"]}

        wait_until(lambda: locked() >= {"payment", "sale"}, "the intents")
        await_backup(whole.nodes["payment"])
        await_backup(whole.nodes["sale"])
        orders = {"open": open_order, "dead": dead_order, "waiting": waiting_order}
        kill_and_save(whole, directory, {"rows": rows, "events": events, "orders": orders})
