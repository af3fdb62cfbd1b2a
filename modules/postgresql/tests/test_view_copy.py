"""The copy of views and events in PostgreSQL matches the node without duplicates, survives kills, and never delays an order."""

import json
import pathlib
import re
import shutil
import socket
import subprocess
import threading
import time

import pytest

from cluster import Cluster, leader_of_three_shards, place_with_key
from crema import DEADLINE_S, all_events, all_rows, await_log, barrier, is_privileged, order_body, place, run, run_ok, set_status, total, wait_until
from erasure import files_with, forget
from lost_changes import losing_changes
from microservices import Microservices
from samples import SETTINGS, SYSTEMS, Sample


def column(name):
    return re.sub("[A-Z]", lambda c: "_" + c[0].lower(), name)


def comparable(value, told):
    """Keeps only the fields that the node returned, because the copy also has hidden ones. Normalizes times to the second."""
    if isinstance(value, list):
        return [comparable(*items) for items in zip(value, told, strict=True)]
    if isinstance(value, dict):
        return {name: comparable(value[name], told[name]) for name in told}
    return value[:19] if isinstance(value, str) and re.match(r"\d{4}-\d\d-\d\dT", value) else value


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_view_has_the_rows_that_the_node_answers(make_node, database, system):
    node = make_node({**SETTINGS, **SYSTEMS[system].settings, "postgresql.url": database.url}, system=system)
    sample = Sample(node)
    barrier(node)

    def differences(name):
        stored = {row["id"]: row for row in database.ask(f'SELECT * FROM "{system}"."{column(name)}"')}
        assert len(stored) == total(node, name), name
        for row_id, row in all_rows(node, name):
            told = {field: comparable(value, value) for field, value in row.items()
                    if field != "id" and not isinstance(value, (dict, list))}
            if row_id not in stored or {field: comparable(stored[row_id][column(field)], row[field]) for field in told} != told:
                yield stored.get(row_id), told

    for name in sample.collections:
        assert list(differences(name)) == [], name
    assert len(database.ask(f"SELECT * FROM {system}.events")) == len(all_events(node))


def order_all_the_time(node, over):
    count = 0
    while not over.is_set():
        place(node, f"010{count % 50:08}")
        count += 1


def has_all_once(node, database):
    barrier(node)
    orders = total(node, "orders")
    assert database.ask("SELECT count(*) AS n, count(DISTINCT order_id) AS different FROM cafeteria.mypages") == [{"n": orders, "different": orders}]
    told = {(row["phoneNumber"], row["yyyymm"]): row["sumAmt"] for _, row in all_rows(node, "sales")}
    summed = database.ask("SELECT phone_number, yyyymm, sum(amt) AS amt FROM cafeteria.sale_pages GROUP BY 1, 2")
    assert {(row["phone_number"], row["yyyymm"]): row["amt"] for row in summed} == told
    latest = database.ask("SELECT DISTINCT ON (phone_number, yyyymm) phone_number, yyyymm, sum_amt FROM cafeteria.sale_pages ORDER BY 1, 2, id DESC")
    assert {(row["phone_number"], row["yyyymm"]): row["sum_amt"] for row in latest} == told
    offsets = {row["event_offset"] for row in database.ask("SELECT event_offset FROM cafeteria.events")}
    assert offsets == {event["offset"] for event in all_events(node, limit=100000)}


def test_a_killed_database_costs_no_order_and_no_row(make_node, database):
    node = make_node({"postgresql.url": database.url})
    barrier(node)
    over = threading.Event()
    customer = threading.Thread(target=order_all_the_time, args=(node, over))
    customer.start()
    try:
        for _ in range(3):
            before = total(node, "orders")
            database.kill9()
            wait_until(lambda: total(node, "orders") > before + 50, "orders without a database")
            assert node.get("/actuator/health").json()["status"] == "UP"
            database.start()
            barrier(node)
            assert database.ask("SELECT count(*) AS n FROM cafeteria.mypages")[0]["n"] > before
    finally:
        over.set()
        customer.join()
    has_all_once(node, database)


def test_rows_that_the_copier_has_forgotten_are_changed_where_they_are(make_node, database):
    node = make_node({"postgresql.url": database.url, "postgresql.cachedBytesMax": 500})
    for turn in range(2):
        for customer in range(10):
            order = place(node, f"0102000{customer:04}")
            if turn == 1:
                assert set_status(node, f"/orders/{order}", "OrderCanceled").ok
        barrier(node)
    has_all_once(node, database)


def test_a_killed_node_goes_on_where_the_database_is(make_node, database):
    node = make_node({"postgresql.url": database.url})
    for _ in range(3):
        for _ in range(50):
            place(node)
        node.kill9()
        node.start()
    has_all_once(node, database)


def test_no_order_waits_for_a_database_that_does(make_node, database):
    node = make_node({"postgresql.url": database.url})
    place(node)
    barrier(node)
    blocker = database.session()
    blocker.stdin.write("BEGIN; LOCK TABLE cafeteria.copies; SELECT 'locked';\n")
    blocker.stdin.flush()
    assert blocker.stdout.readline() == "locked\n"
    for _ in range(100):
        place(node)
    wait_until(lambda: node.get("/actuator/health").json()["components"]["viewCopy"]["behind"] > 100, "word of the lag")
    blocker.stdin.close()
    blocker.wait()
    has_all_once(node, database)
    blocker = database.session()
    blocker.stdin.write("BEGIN; LOCK TABLE cafeteria.copies; SELECT 'locked';\n")
    blocker.stdin.flush()
    assert blocker.stdout.readline() == "locked\n"
    place(node)
    node.stop()  # shutdown does not wait for the database either
    blocker.stdin.close()
    blocker.wait()


def test_restored_data_get_a_new_copy_below_what_people_built_on_the_old_one(make_node, database, tmp_path):
    node = make_node({"postgresql.url": database.url})
    for _ in range(3):
        place(node)
    barrier(node)
    database.do("CREATE VIEW busy AS SELECT phone_number, count(*) AS orders FROM cafeteria.mypages GROUP BY 1; CREATE ROLE analyst; GRANT SELECT ON cafeteria.mypages TO analyst")
    offset = next(event["offset"] for event in all_events(node) if event["eventType"] == "Ordered" and event["id"] == 2)
    node.stop()
    run_ok("restore", node.data, "--data", tmp_path / "restored", "--to", offset)
    node.data = pathlib.Path(tmp_path / "restored")
    node.start()
    barrier(node)
    assert database.ask("SELECT orders FROM busy") == [{"orders": total(node, "orders")}]
    assert database.ask("SELECT has_table_privilege('analyst', 'cafeteria.mypages', 'SELECT') AS may") == [{"may": True}]
    assert len(database.ask("SELECT nspname FROM pg_namespace WHERE nspname ~ '^cafeteria_'")) == 1


def test_data_that_went_back_get_a_new_copy(make_node, database):
    """Replaces the directory with an older copy: the timeline id is the same, but the journal diverges."""
    node = make_node({"postgresql.url": database.url})
    place(node)
    node.stop()
    shutil.copytree(node.data, node.directory / "before")
    node.start()
    for _ in range(5):
        place(node)
    barrier(node)
    node.kill9()
    shutil.rmtree(node.data)
    (node.directory / "before").rename(node.data)
    node.start()
    place(node)
    barrier(node)
    assert database.ask("SELECT count(*) AS n FROM cafeteria.mypages") == [{"n": 2}]
    has_all_once(node, database)


def test_the_copy_loses_what_a_recovered_microservice_has_lost(tmp_path, database, request):
    services = Microservices(tmp_path, settings={"postgresql.url": database.url}, groups=[["payment", "drink", "sale"]])
    request.addfinalizer(services.end)
    gateway, order = services.start().gateway, services.nodes["order"]

    def check_orders(row_ids):
        barrier(gateway)
        for rows in ("SELECT order_id AS id FROM cafeteria.mypages", "SELECT id FROM cafeteria.events WHERE type = 'Ordered'"):
            assert sorted(row["id"] for row in database.ask(rows)) == row_ids, rows

    def payments_schema():
        return database.ask("SELECT schema FROM cafeteria.copies WHERE shard = (SELECT min(event_offset % shards) FROM cafeteria.events WHERE context = 'payment')")

    kept = place_with_key(gateway)
    barrier(gateway)
    with losing_changes(order):
        services.wait_until_whole()
        check_orders([kept, *(place_with_key(gateway) for _ in range(3))])
        untouched = payments_schema()
    order.start()
    services.wait_until_whole()
    check_orders([kept, place_with_key(gateway, "01099999999")])  # the first customer's sale is fenced
    assert payments_schema() == untouched != []


def test_schemas_of_others_stay(make_node, database):
    database.do("CREATE SCHEMA cafeteria_copy_1; CREATE TABLE cafeteria_copy_1.mine (id int); CREATE SCHEMA cafeteria_2024")
    node = make_node({"postgresql.url": database.url})
    place(node)
    has_all_once(node, database)
    assert database.ask("SELECT * FROM cafeteria_copy_1.mine") == []
    assert database.ask("SELECT count(*) AS n FROM pg_namespace WHERE nspname = 'cafeteria_2024'") == [{"n": 1}]


def test_a_database_that_rejects_is_told_of_and_tried_again(make_node, database):
    node = make_node({"postgresql.url": database.url.rsplit("/", 1)[0] + "/shop"})
    place(node)
    told = node.get("/actuator/health").json()
    assert told["status"] == "UP" and not told["components"]["viewCopy"]["connected"]
    await_log(node, '"shop\\" does not exist')
    database.do("CREATE DATABASE shop ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
    await_log(node, "ENCODING 'UTF8'")
    database.do("DROP DATABASE shop WITH (FORCE)")
    database.do("CREATE DATABASE shop")
    barrier(node)


@pytest.mark.timed
def test_a_stop_waits_for_no_server_that_is_silent(make_node):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        node = make_node({"postgresql.url": f"postgresql://127.0.0.1:{silent.getsockname()[1]}/shop"})
        with silent.accept()[0]:
            begun = time.monotonic()
            node.stop()
            assert time.monotonic() - begun < 7  # the connection attempt times out after 10 s


def test_the_second_host_is_tried_if_the_first_is_silent(make_node):
    with socket.create_server(("127.0.0.1", 0)) as silent, socket.create_server(("127.0.0.1", 0)) as second:
        hosts = ",".join(f"127.0.0.1:{one.getsockname()[1]}" for one in (silent, second))
        make_node({"postgresql.url": f"postgresql://{hosts}/shop?connect_timeout=2"})
        second.settimeout(DEADLINE_S)
        with second.accept()[0] as connection:
            assert connection.recv(8)


def test_aggregates_have_numeric_money_and_tables_for_their_lists(make_node, database):
    node = make_node({"postgresql.url": database.url}, system="cafe")
    price = {"amount": 350, "currency": "EUR"}
    assert node.post("/shops", json={"name": "Test", "currency": "EUR"}).ok
    assert node.post("/products", json={"productName": "latte", "price": price}).ok
    assert node.post("/orders", json={"lines": [{"productId": 1, "qty": 2}], "amt": {**price, "amount": 700}, "paymentMethod": "Cash"}).ok
    barrier(node)
    assert database.ask("SELECT o.amt::text, o.amt_currency, l.product_name, l.qty FROM cafe.orders o"
                        " JOIN cafe.orders_lines l USING (id)") == [{"amt": "7.00", "amt_currency": "EUR", "product_name": "latte", "qty": 2}]
    assert database.ask("SELECT DISTINCT pg_typeof(amt)::text AS type FROM cafe.receipts") == [{"type": "numeric"}]


def test_an_aggregate_is_changed_after_a_restart_and_leaves_its_table_when_it_is_archived(make_node, database):
    node = make_node({"postgresql.url": database.url}, system="hotel")
    for room in (1, 2):
        assert node.post("/books", json={"roomId": room, "price": 1000, "startDate": 20990505, "endDate": 20990508}).ok
    barrier(node)
    node.restart()
    assert node.delete("/books/1").ok
    barrier(node)
    assert [row["status"] for row in database.ask("SELECT status FROM hotel.books ORDER BY id")] == [row["status"] for _, row in all_rows(node, "books")]
    assert database.ask("SELECT id FROM hotel.payments") == [{"id": 2}]


def test_each_microservice_can_have_a_database_of_its_own(tmp_path, database):
    def tables(url):
        return set(subprocess.check_output(["psql", "-qAt", url, "-c", "SELECT viewname FROM pg_views WHERE schemaname = 'cafeteria'"], text=True).split())

    database.do("CREATE DATABASE payments")
    own = database.url.removesuffix("postgres") + "payments"
    assert "no microservice 'payment'" in run("serve", "--data", tmp_path / "one", "--set", f"payment.postgresql.url={own}").stderr
    with Microservices(tmp_path, settings={"postgresql.url": database.url}, groups=[["drink", "sale", "customercenter"]]).start() as system:
        place_with_key(system.gateway)
        barrier(system.gateway)
        assert database.ask("SELECT id FROM cafeteria.payments") == [{"id": all_rows(system.gateway, "payments")[0][0]}]
        for node in system.running():
            node.stop()
        for node in system.nodes.values():
            node.settings["payment.postgresql.url"] = own
            node.launch()
        system.wait_until_whole()
        barrier(system.gateway)
        with pytest.raises(AssertionError, match="the view payments is incomplete"):
            database.ask("SELECT * FROM cafeteria.payments")
        assert tables(own) == {"payments", "events"}
        assert tables(database.url) == {"orders", "payments", "drinks", "sales", "mypages", "orderinfos", "sale_pages", "events"}
        assert {row["context"] for row in database.ask("SELECT context FROM cafeteria.events")} == {"order", "drink", "sale"}
        assert subprocess.check_output(["psql", "-qAt", own, "-c", "SELECT amt FROM cafeteria.payments"], text=True) == "1000\n"


def test_no_commit_of_a_copy_that_catches_up_has_half_a_transaction(make_node, database):
    node = make_node({"postgresql.url": database.url})
    barrier(node)
    database.do("""CREATE TABLE halves (difference bigint);
        CREATE FUNCTION note_half() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          INSERT INTO halves SELECT (SELECT count(*) FROM cafeteria.orders) - (SELECT count(*) FROM cafeteria.payments); RETURN NULL; END $$;
        CREATE TRIGGER each_commit AFTER UPDATE ON cafeteria.copies FOR EACH ROW EXECUTE FUNCTION note_half()""")
    assert node.post("/actuator/contexts/drink/stop").ok  # so that nearly all records are steps of a transaction
    database.kill9()
    urls = f"url={node.base}/orders\n" * 6000
    subprocess.run(["curl", "-sfZ", "--noproxy", "*", "-K-", "--json", json.dumps(order_body())], input=urls, text=True, capture_output=True, check=True)
    database.start()
    barrier(node, may_be_blocked=True)
    assert database.ask("SELECT count(*) > 3 AS several, max(abs(difference)) AS most FROM halves") == [{"several": True, "most": 0}]


def test_a_url_with_a_password_is_rejected(tmp_path):
    told = run("serve", "--data", tmp_path, "--set", "postgresql.url=postgresql://crema:secret@db/shop")
    assert told.returncode == 2
    assert "postgresql.passwordFile" in told.stderr and "secret" not in told.stderr


def test_in_a_cluster_the_next_leader_goes_on(tmp_path, database):
    with Cluster(tmp_path, settings={"postgresql.url": database.url}).start() as cluster:
        for _ in range(2):
            leader = cluster.leader()
            for _ in range(20):
                place_with_key(leader)
            leader.kill9()
            after = cluster.leader()
            place_with_key(after)
            barrier(after)
            assert database.ask("SELECT count(*) AS n FROM cafeteria.mypages") == [{"n": total(after, "orders")}]
            leader.start()
        has_all_once(cluster.leader(), database)


@pytest.mark.parametrize("system", ["cafeteria", "hotel"])
def test_the_copies_of_several_shards_are_shown_together(tmp_path, database, system):
    """Each leader copies its own shard, across leader changes and node failures."""
    with Cluster(tmp_path, system, {"postgresql.url": database.url, "cluster.shards": 3}).start() as cluster:
        first, second, third = cluster.nodes.values()
        for n in range(1, 21):
            stay = {"roomId": n, "price": 1000, "startDate": 20210505, "endDate": 20210508, "guestId": 3, "hostId": 4}
            made = place_with_key(first, f"010{n:08}") if system == "cafeteria" else first.post("/books", json=stay).status_code
        assert made
        second.kill9()
        barrier(third)
        assert database.ask(f"SELECT count(*) AS n FROM pg_views WHERE schemaname = '{system}' AND viewname = 'events'") == [{"n": 1}]
        assert {row["id"] for row in database.ask(f"SELECT id FROM {system}.mypages")} == {row_id for row_id, _ in all_rows(third, "mypages")}
        offsets = {row["event_offset"] for row in database.ask(f"SELECT event_offset FROM {system}.events")}
        assert offsets == {e["offset"] for e in all_events(third)}


def test_shards_that_begin_their_copies_at_the_same_time_do_not_fail(tmp_path, database):
    blocker = database.session()
    blocker.stdin.write("BEGIN; CREATE SCHEMA cafeteria; SELECT 'begun';\n")
    blocker.stdin.flush()
    assert blocker.stdout.readline() == "begun\n"
    with leader_of_three_shards(tmp_path, {"postgresql.url": database.url}) as node:
        wait_until(lambda: len(database.ask("SELECT pid FROM pg_locks WHERE NOT granted")) == 3, "all three wait")
        blocker.stdin.close()
        blocker.wait()
        barrier(node)
        assert database.ask("SELECT 1 FROM pg_views WHERE schemaname = 'cafeteria'")
        assert "ERROR" not in (database.directory / "server.log").read_text()


@pytest.mark.skipif(not is_privileged(), reason="Only root may stand in for the name server.")
@pytest.mark.timed
def test_a_name_server_that_says_nothing_delays_no_stop(make_node, tmp_path):
    resolver = tmp_path / "resolv.conf"
    resolver.write_text("nameserver 127.0.0.77\noptions timeout:30 attempts:1\n")
    with_resolver = ["unshare", "--mount", "sh", "-c", f'mount --bind {resolver} /etc/resolv.conf && exec "$0" "$@"']
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as name_server:
        name_server.bind(("127.0.0.77", 53))
        name_server.settimeout(DEADLINE_S)
        node = make_node({"postgresql.url": "postgresql://database.example/shop"}, prefix=with_resolver)
        name_server.recv(512)
        begun = time.monotonic()
        node.stop()
        assert time.monotonic() - begun < 15


@pytest.mark.every_layout
def test_a_forgotten_person_leaves_the_files_of_the_tables(make_node, database):
    def table_files_with(text):
        database.do("CHECKPOINT")
        return files_with(database.directory / "data" / "base", text)

    node = make_node({"postgresql.url": database.url})
    for phone in ("01098765432", "01011112222"):
        place(node, phone)
    barrier(node)
    assert len(database.ask("SELECT 1 FROM cafeteria.mypages")) == len(database.ask("SELECT 1 FROM cafeteria.sale_pages")) == 2
    assert table_files_with("98765432")
    forget(node, "phoneNumber=01098765432")
    assert table_files_with("11112222") and not table_files_with("98765432")
    has_all_once(node, database)
