"""`crema export`. tests/nested has its types and lists, and the café's tests have the questions of docs/how-to/use-duckdb.md."""

import http.server
import re
import threading

import pytest

from cluster import leader_of_three_shards
from crema import CAFE, place, run, total
from people import People
from sql import exported


def test_every_row_of_every_shard_is_exported_once(tmp_path):
    with leader_of_three_shards(tmp_path, {"http.pageSizeMax": 3, "http.pageSizeDefault": 3}) as node:
        orders = [(place(node, f"0103000000{n}", amt=100 + n), f"0103000000{n}", 100 + n) for n in range(10)]
        assert exported(node, tmp_path / "tables").sql("SELECT id, phone_number, amt FROM orders").fetchall() == sorted(orders)


def test_an_export_that_fails_midway_leaves_no_files(make_node, tmp_path):
    people, tables = People(tmp_path), tmp_path / "tables"
    node = make_node(people.settings)
    done = run("export", tables, "--url", node.base, "--token", people.token("barista"))
    assert done.returncode == 1 and "list all collections (403). Give a manager's token" in done.stderr
    assert list(tables.iterdir()) == []
    assert exported(node, tables, "--token", people.token("manager")).sql("FROM payments").fetchall() == []


@pytest.mark.parametrize("status, problem, times, code", [
    (429, "rate-limited", 1, 0), (503, "overloaded", 10, 0), (503, "overloaded", 11, 1), (503, "being-built", 1, 1)])
def test_only_a_transient_rejection_is_retried(node, tmp_path, status, problem, times, code):
    rejections = [status] * times

    class RejectsThenRedirects(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(rejections.pop() if rejections and self.path == "/export.ndjson" else 307)
            self.send_header("Location", node.base + self.path)
            self.send_header("Retry-After", "0")
            self.end_headers()
            self.wfile.write(f'{{"type":"/problems/{problem}"}}'.encode())

    with http.server.HTTPServer(("127.0.0.1", 0), RejectsThenRedirects) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        done = run("export", tmp_path, "--url", f"http://127.0.0.1:{proxy.server_port}")
        proxy.shutdown()
    assert (done.returncode, rejections) == (code, []), done.stderr


def test_a_directory_with_files_is_left_alone(node, tmp_path):
    (tmp_path / "orders.csv").write_text("mine")
    done = run("export", tmp_path, "--url", node.base)
    assert (done.returncode, (tmp_path / "orders.csv").read_text()) == (2, "mine") and "is not empty" in done.stderr


def test_another_program_is_rejected(node, tmp_path):
    done = run("export", tmp_path, "--url", node.base, binary=CAFE)
    assert done.returncode == 1 and "the same program and version" in done.stderr


def test_each_collection_of_each_system_is_a_table(sample, tmp_path):
    database = exported(sample.node, tmp_path)
    for collection in sample.node.get("/profile").json()["_links"].keys() - {"self"}:
        table = re.sub("[A-Z]", r"_\g<0>", collection)
        assert database.sql(f'SELECT count(*) FROM "{table}"').fetchall() == [(total(sample.node, collection),)], collection
