"""Each response shows one state with every acknowledged change, in every layout (docs/reference/http.md, "What a read shows")."""

import contextlib
import csv
import io
import json
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from cluster import answered
from crema import embedded, id_of, inject, order_body, place, run_ok, wait_until
from layouts import in_layout
from microservices import Microservices

SETTINGS = {"faults.enabled": "true", "http.managementToken": "a-token-of-the-operator"}
PARTIAL = {"Prefer": "partial"}
ACCOUNTS, EACH = 12, 1000
every_layout = pytest.mark.parametrize("layout", ["process", "shards", "cluster", "microservices"])


@contextlib.contextmanager
def running(layout, directory, system, settings=None):
    node = in_layout(layout)(directory, SETTINGS | (settings or {}), system=system).start()
    try:
        yield node
    finally:
        node.kill9()


@contextlib.contextmanager
def transfers_at(bank):
    """Moves money among the accounts until the block ends. Yields the ids of the acknowledged transfers."""
    is_over, made = threading.Event(), []

    def move(seed):
        rng = random.Random(seed)
        while not is_over.is_set():
            payer, payee = rng.sample(range(ACCOUNTS), 2)
            answer = bank.post("/transfers", json={"payer": f"a{payer}", "payee": f"a{payee}", "amount": rng.randint(1, 70)})
            if answer.status_code == 201:
                made.append(answer.json()["id"])

    with ThreadPoolExecutor(3) as pool:
        movers = [pool.submit(move, seed) for seed in range(3)]
        try:
            yield made
        finally:
            is_over.set()
        for mover in movers:
            mover.result()


def read(node, path, **options):
    answer = answered(lambda: node.get(path, **options))
    assert answer.status_code == 200, answer.text
    return answer


def rows_of(text):
    return list(csv.DictReader(io.StringIO(text.removeprefix("\ufeff"))))


def check_tables(accounts, transfers, acknowledged):
    assert set(acknowledged) <= {int(t["id"]) for t in transfers}
    expected = {f"a{n}": EACH for n in range(ACCOUNTS)}
    for t in transfers:
        expected[t["payer"]] -= int(t["amount"])
        expected[t["payee"]] += int(t["amount"])
    assert {a["owner"]: int(a["balance"]) for a in accounts} == expected


@every_layout
def test_money_in_motion_always_adds_up(tmp_path, layout):
    with running(layout, tmp_path, "bank", {"http.pageSizeMax": 2 * ACCOUNTS}) as bank:
        for n in range(ACCOUNTS):
            answered(lambda n=n: bank.post("/accounts", json={"owner": f"a{n}", "balance": EACH}, headers={"Idempotency-Key": str(n)}))
        with transfers_at(bank) as made:
            for turn in range(20):
                wait_until(lambda turn=turn: len(made) > 5 * turn, "more transfers")
                page = embedded(read(bank, "/accounts"), "accounts")
                [totals] = embedded(read(bank, "/accounts/totals?totals=sum(balance)"), "totals")
                file = rows_of(read(bank, "/accounts?sort=balance", headers={"Accept": "text/csv"}).text)
                sums = [sum(a["balance"] for a in page), totals["sum(balance)"], sum(int(a["balance"]) for a in file)]
                assert sums == [ACCOUNTS * EACH] * 3

                acknowledged, tables = list(made), {"accounts": [], "transfers": []}
                for line in map(json.loads, read(bank, "/export.ndjson").iter_lines()):
                    tables[line["collection"]] += line["rows"]
                check_tables(tables["accounts"], tables["transfers"], acknowledged)

            acknowledged = list(made)
            run_ok("export", tmp_path / "tables", "--url", bank.base, binary=bank.binary)
            check_tables(*(rows_of((tmp_path / "tables" / f"{name}.csv").read_text()) for name in ("accounts", "transfers")), acknowledged)


@every_layout
def test_a_view_shows_what_was_just_acknowledged(tmp_path, layout):
    def order_and_cancel(customer):
        phone = f"0100000000{customer}"
        for placed in range(1, 21):
            key = {"Idempotency-Key": f"{customer}-{placed}"}
            order = id_of(answered(lambda key=key: shop.post("/orders", json=order_body(phone), headers=key)).headers["Location"])
            assert read(shop, f"/mypages/{order}").json()["phoneNumber"] == phone
            assert len(embedded(read(shop, "/mypages", params={"phoneNumber": phone}), "mypages")) == placed
            if shop.patch(f"/orders/{order}", json={"status": "OrderCanceled"}).status_code == 200:
                assert read(shop, f"/mypages/{order}").json()["status"] == "OrderCanceled"

    with running(layout, tmp_path, "cafeteria") as shop, ThreadPoolExecutor(3) as pool:
        list(pool.map(order_and_cancel, range(3)))


def test_a_view_that_cannot_catch_up_is_read_only_on_request(make_node):
    shop = make_node(SETTINGS)
    first = place(shop)
    read(shop, f"/mypages/{first}")
    shop.context("customercenter").stop()
    second = place(shop)
    rejected = shop.get(f"/mypages/{second}")
    assert (rejected.status_code, "Retry-After" in rejected.headers) == (503, True)
    assert "/mypages" in rejected.json()["detail"] and "'customercenter' is stopped" in rejected.json()["detail"]
    older = shop.get("/mypages", headers=PARTIAL)
    assert (len(embedded(older, "mypages")), older.headers["Crema-Stale-Shards"], older.headers["Cache-Control"]) == (1, "0", "no-store")
    shop.context("customercenter").start()
    assert "Crema-Stale-Shards" not in read(shop, f"/mypages/{second}").headers


def test_a_read_waits_for_a_stalled_projector(make_node):
    shop = make_node(SETTINGS)
    inject(shop, target="customercenter/projector", kind="stall", durationMs=500)
    assert shop.get(f"/mypages/{place(shop)}").status_code == 200


def test_a_view_names_the_source_that_is_down(tmp_path):
    with Microservices(tmp_path, "cafeteria", SETTINGS) as system:
        gateway = system.start().gateway
        system.nodes["drink"].kill9()
        system.await_down("drink")
        order = id_of(answered(lambda: gateway.post("/orders", json=order_body(), headers={"Idempotency-Key": "1"})).headers["Location"])
        for path in (f"/mypages/{order}", "/mypages", "/mypages/totals"):
            assert read(gateway, path).headers["Crema-Stale-Sources"] == "drink"
        rejected = gateway.get("/export.ndjson")
        assert rejected.status_code == 503 and "'drink'" in rejected.json()["detail"]
        system.nodes["drink"].launch()
        system.wait_until_whole()
        wait_until(lambda: "Crema-Stale-Sources" not in read(gateway, f"/mypages/{order}").headers, "a current view")
