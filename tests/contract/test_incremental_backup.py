"""`crema backup --incremental` updates one directory, which stays consistent at all times, even if the node fails."""

import threading

from crema import all_rows, nothing_under_way, order_body, place, run, total, wait_until

MIB = 1024 * 1024
# Frequent flushes and small segments, so that the backup depends on log retention.
SMALL = {"data.logKeptBytes": 64 * MIB, "data.logSegmentBytes": 65536, "data.flushBytes": 65536}


def backup(node, directory, *options):
    return run("backup", directory, *options, "--url", node.base)


def place_many(node, count=150):
    for _ in range(count):
        place(node)
    nothing_under_way(node)


def rows_of(node):
    """The rows that clients see, without the links, which contain the node's address."""
    return {name: [(number, {k: v for k, v in fields.items() if k != "_links"}) for number, fields in all_rows(node, name)]
            for name in ("orders", "payments", "drinks", "mypages")}


def test_it_follows_a_node_that_is_killed_and_stopped_and_is_served(make_node, tmp_path):
    node = make_node(SMALL)
    copy = tmp_path / "copy" / "data"  # the data directory of a node named copy
    copy.parent.mkdir()
    place_many(node)
    assert backup(node, copy).returncode == 0
    for between in (lambda: None, node.kill9, node.stop):
        place_many(node)
        between()
        if node.process is None:
            node.start()
        said = backup(node, copy, "--incremental")
        assert said.returncode == 0 and f"crema restore {copy}" in said.stdout, said
    nothing_under_way(node)
    assert backup(node, copy, "--incremental").returncode == 0
    expected = rows_of(node)
    place(node)

    verified = run("verify", "--data", copy)
    assert verified.returncode == 0 and "clean" in verified.stdout, verified
    restored = run("restore", copy, "--data", tmp_path / "restored")
    assert restored.returncode == 0, restored.stderr
    served = make_node(SMALL, name="copy")
    assert rows_of(served) == expected
    place(served)
    served.stop()
    said = backup(node, copy, "--incremental")
    assert said.returncode == 1 and "make a full backup into a new directory" in said.stderr, said


def test_one_that_is_under_way_when_the_node_is_killed_is_whole_and_is_completed(make_node, tmp_path):
    node = make_node(SMALL)
    copy = tmp_path / "backup"
    place(node)
    assert backup(node, copy).returncode == 0
    for _ in range(3):
        place_many(node)
        (copy / "lock").unlink(missing_ok=True)
        asked = threading.Thread(target=backup, args=(node, copy, "--incremental"))
        asked.start()
        wait_until((copy / "lock").exists, what="the backup's beginning")
        node.kill9()
        asked.join()
        verified = run("verify", "--data", copy)
        assert verified.returncode == 0, verified
        node.start()
    assert backup(node, copy, "--incremental").returncode == 0
    placed = total(node, "orders")
    assert placed > 1
    node.stop()
    served = make_node(SMALL, name="served", started=False)
    served.data = copy
    served.start()
    assert total(served, "orders") == placed


def test_what_cannot_be_brought_up_to_date_says_what_to_do(make_node, tmp_path):
    node = make_node({**SMALL, "data.logKeptBytes": 0})
    copy = tmp_path / "backup"
    place(node)
    assert backup(node, copy).returncode == 0
    place_many(node, 300)

    def refusal(directory):
        answer = node.post("/actuator/backup", json={"directory": str(directory), "incremental": True}, headers=node.as_manager)
        assert node.post("/orders", json=order_body()).status_code == 201
        return answer.status_code, answer.json()["detail"]

    status, why = refusal(copy)
    assert status == 409 and "make a full backup into a new directory, and raise data.logKeptBytes" in why
    status, why = refusal(node.data)
    assert status == 409 and "open" in why
    status, why = refusal(tmp_path / "nothing")
    assert status == 422 and "make a full backup first, without --incremental" in why
    assert not (tmp_path / "nothing").exists()
