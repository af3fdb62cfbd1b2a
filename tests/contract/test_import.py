"""`crema import` with the real program. tests/testkit/import_test.cpp has the rules for single lines."""

import json
import subprocess

import pytest

from crema import BINARY, DEADLINE_S, all_events, barrier, assert_invariants_hold, inject, order_body, place, run, run_ok, total, wait_until
from erasure import forget

LINE_BYTES_MAX = 2**20 - 1


def order_line(number, **fields):
    return json.dumps({"command": "place_order", "fields": {**order_body(f"0101234{number % 10000:04}"), **fields}})


def write(file, lines):
    file.write_text("".join(line + "\n" for line in lines))
    return file


def load(node, file, *more):
    return run("import", file, "--url", node.base, *more)


def counts(node, file, *more):
    said = load(node, file, "--json", *more)
    assert said.returncode == 0, said.stderr
    report = json.loads(said.stdout)
    return report["imported"], report["skipped"]


def blocks(node, name):
    return node.get(f"/actuator/imports/{name}").json()["blocks"]


@pytest.mark.every_layout
def test_an_import_resumes_after_kill_9_without_duplicates(make_node, tmp_path):
    node = make_node()
    first = place(node)
    barrier(node)
    node.context("drink").stop()  # holds the import at the drink's line, so the kill cannot come too late
    lines = [order_line(n) for n in range(1500)]
    lines.insert(1100, json.dumps({"command": "receipt_drink", "id": first}))
    file = write(tmp_path / "orders.jsonl", lines)
    with subprocess.Popen([BINARY, "import", file, "--url", node.base], stderr=subprocess.PIPE, text=True) as importing:
        wait_until(lambda: blocks(node, file.name), "the first lines")
        node.kill9()
        assert importing.wait(DEADLINE_S) == 1
        assert "Repeat the command to resume" in importing.stderr.read()
    node.start().context("drink").start()
    imported, skipped = counts(node, file)
    assert imported + skipped == len(lines) and imported > 0 and skipped > 0
    assert counts(node, file) == (0, len(lines))
    barrier(node)
    assert total(node, "orders") == 1501
    assert_invariants_hold(node)
    node.stop()
    run_ok("verify", "--data", node.data)


def test_bad_lines_are_listed_and_nothing_is_imported(make_node, tmp_path):
    node = make_node()
    longest = order_line(0).replace(" ", " " * (LINE_BYTES_MAX - len(order_line(0)) + 1), 1)
    file = write(tmp_path / "orders.jsonl", [longest, "", order_line(1, qty="many"), longest + " ", "{", *["[]"] * 19])
    said = load(node, file)
    assert said.returncode == 1 and total(node, "orders") == 0
    mistakes = [line.split("orders.jsonl:")[1] for line in said.stderr.splitlines() if "orders.jsonl:" in line]
    assert len(mistakes) == 20 and "2 more invalid lines" in said.stderr
    assert mistakes[0].startswith("3: ") and "qty" in mistakes[0]
    assert mistakes[1].startswith("4: The line is longer") and mistakes[2].startswith("5: ")
    file.write_text(longest + "\n" + longest)  # the last line needs no line feed
    assert counts(node, file) == (2, 0)


def test_a_rejected_line_is_corrected_in_place_and_moved_lines_are_rejected(make_node, tmp_path):
    node = make_node()
    lines = [order_line(0), order_line(1, phoneNumber="no number"), order_line(2)]  # only the node knows the format of a phone number
    file = write(tmp_path / "orders.jsonl", lines)
    said = load(node, file)
    assert said.returncode == 1 and "orders.jsonl:2: " in said.stderr and "phoneNumber" in said.stderr
    assert total(node, "orders") == 1
    assert counts(node, write(file, [lines[0], "", lines[2]])) == (1, 1)

    for changed in ([lines[0], lines[2]], [lines[0], "", order_line(3)], lines[:1]):
        said = load(node, write(file, changed))
        assert said.returncode == 1 and "Lines 1 to 1024" in said.stderr and "--name" in said.stderr
    assert total(node, "orders") == 2
    assert counts(node, file, "--name", "other data") == (1, 0)


@pytest.mark.parametrize("shards", [1, 3])
def test_an_import_is_remembered_after_an_erasure_and_a_replay(make_node, tmp_path, shards):
    node = make_node()
    file = write(tmp_path / "orders.jsonl", [order_line(n) for n in range(10)])
    assert counts(node, file) == (10, 0)
    assert "checksum" in blocks(node, file.name)[0]
    assert {event["principal"]["kind"] for event in all_events(node, type="Ordered")} == {"operator"}
    barrier(node)
    forget(node, "phoneNumber=01012340003")
    assert "checksum" not in blocks(node, file.name)[0]
    said = load(node, file)
    assert said.returncode == 1 and "orders.jsonl:4: " in said.stderr and "has been erased" in said.stderr
    lines = file.read_text().splitlines()
    lines[3] = ""
    assert counts(node, write(file, lines)) == (0, 9)
    node.stop()
    run_ok("verify", "--data", node.data)

    restored = make_node({"cluster.shards": shards}, started=False)
    run_ok("restore", node.data, "--data", restored.data, "--replay", "--shards", str(shards))
    restored.start()
    assert counts(restored, file) == (0, 9)
    for number, reason in ((4, "has been erased"), (5, "Another line was imported")):
        assert load(restored, write(file, [*lines[: number - 1], order_line(99), *lines[number:]])).returncode == 1
        batch = restored.post(f"/actuator/imports/{file.name}/lines", data=file.read_text(), headers={"Content-Type": "application/octet-stream"})
        assert batch.json()["stopped"]["line"] == number and reason in batch.json()["stopped"]["detail"]
    assert total(restored, "orders") == 10


@pytest.mark.every_layout
def test_lines_take_effect_in_the_order_of_the_file(make_node, tmp_path):
    node = make_node()
    assert counts(node, write(tmp_path / "orders.jsonl", [order_line(0, productName=str(n)) for n in range(300)])) == (300, 0)
    assert [event["productName"] for event in all_events(node, type="Ordered")] == [str(n) for n in range(300)]


def test_lines_that_depend_on_each_other_share_commits(make_node, tmp_path):
    node = make_node({"faults.enabled": "true"})
    inject(node, target="journal", kind="slow", delayMinMs=20, delayMaxMs=20)
    assert counts(node, write(tmp_path / "orders.jsonl", [order_line(n) for n in range(500)])) == (500, 0)
    metrics = node.get("/actuator/prometheus").text.splitlines()
    assert next(float(line.split()[-1]) for line in metrics if line.startswith("crema_journal_batch_records_count")) < 250
