"""A full disk: requests are rejected before any write fails, and accepted again once space is freed."""

import os
import shutil
import subprocess

import pytest
import requests

from crema import await_log, barrier, free_port, order_body, place, run, run_ok, total, wait_until

MIB = 1024 * 1024
RESERVE = 4 * MIB


def bytes_free(path):
    found = os.statvfs(path)
    return found.f_bavail * found.f_frsize


def fill(node, placed=0):
    """Orders until a rejection persists; one caused by a lagging flush is temporary. Returns the order count and the rejection."""
    for _ in range(20000):
        answer = node.post("/orders", json=order_body())
        if answer.status_code == 201:
            placed += 1
            continue
        assert answer.status_code == 503 and "(data." in answer.json()["detail"], answer.text
        barrier(node)
        wait_until(lambda: node.get("/actuator/health").json()["components"]["storage"]["bytesInMemory"] <= MIB // 2, "the flush")
        if node.get("/actuator/health/readiness").status_code != 200:
            return placed, answer
    raise AssertionError("no rejection stood")


def test_callers_are_rejected_while_there_is_room_for_what_is_under_way(make_node, small_disk):
    node = make_node({"data.reserveBytes": RESERVE, "data.preallocateBytes": MIB, "data.logSegmentBytes": 65536, "log.fileBytesMax": 65536}, started=False)
    node.data = small_disk / "data"
    node.start()
    place(node)
    ballast = small_disk / "ballast"
    ballast.write_bytes(bytes(bytes_free(small_disk) - RESERVE - MIB // 4))
    placed, answer = fill(node, placed=1)
    assert answer.status_code == 503 and "data.reserveBytes" in answer.json()["detail"]
    assert int(answer.headers["Retry-After"]) > 0
    assert bytes_free(small_disk) >= RESERVE - MIB // 2  # the logs are on this disk too
    # At the very limit, a flush that frees a log segment ends the shortage for a moment.
    with ballast.open("ab") as more:
        more.write(bytes(RESERVE // 2))
    placed, answer = fill(node, placed)
    assert node.get("/actuator/health/liveness").status_code == 200
    assert node.get("/actuator/health/readiness").status_code == 503
    assert node.get("/actuator/health").json()["components"]["storage"]["status"] == "DOWN"
    assert total(node, "orders") == total(node, "drinks") == placed
    await_log(node, "the disk is full")

    ballast.unlink()
    node.await_ready()
    place(node)
    node.restart()
    assert total(node, "orders") == placed + 1
    node.stop()
    run_ok("verify", "--data", node.data)


@pytest.mark.parametrize("shards", [1, 64])
def test_by_default_a_data_file_may_be_as_large_as_its_disk(make_node, small_disk, shards):
    subprocess.run(["mount", "-o", "remount,size=1t", small_disk], check=True)  # a tmpfs takes memory only for its contents
    node = make_node({"cluster.shards": shards, "data.preallocateBytes": 0}, started=False)
    node.data = small_disk / "data"
    place(node.start())
    maps = [line.split()[0].split("-") for line in open(f"/proc/{node.process.pid}/maps") if line.rstrip().endswith("data.mdb")]
    assert len(maps) == shards and min(int(end, 16) - int(start, 16) for start, end in maps) >= 1 << 40


def test_near_the_maps_limit_callers_are_rejected_also_after_a_restart_and_a_higher_limit_lets_them_in(make_node):
    node = make_node({"data.mapBytesMax": 4 * MIB})
    placed, answer = fill(node)
    for _ in range(3):
        assert answer.status_code == 503 and "data.mapBytesMax" in answer.json()["detail"]
        assert node.get("/actuator/health/liveness").status_code == 200
        assert node.get("/actuator/health/readiness").status_code == 503
        storage = node.get("/actuator/health").json()["components"]["storage"]
        assert (storage["status"], storage["shortage"]) == ("DOWN", "mapBytesMax")
        assert total(node, "orders") == total(node, "drinks") == placed
        node.kill9()
        node.launch()
        wait_until(lambda: answers(node), "an answer")
        answer = node.post("/orders", json=order_body())
    await_log(node, "raise data.mapBytesMax")
    node.stop()
    node.settings["data.mapBytesMax"] = 64 * MIB
    node.start()
    place(node)
    assert "shortage" not in node.get("/actuator/health").json()["components"]["storage"]


def answers(node):
    try:
        return node.get("/actuator/health/liveness").status_code == 200
    except requests.RequestException:
        return False


def test_a_start_on_a_full_disk_ends_with_a_sentence(small_disk):
    for pages in range(12):
        shutil.rmtree(small_disk / "data", ignore_errors=True)
        (small_disk / "ballast").write_bytes(b"")
        (small_disk / "ballast").write_bytes(bytes(bytes_free(small_disk) - pages * 4096))
        ended = run("serve", "cafeteria", "--data", small_disk / "data", "--listen", f"127.0.0.1:{free_port()}")
        assert ended.returncode == 1 and "space" in ended.stderr, (pages, ended.stderr)


def test_a_newcomers_directory_takes_little_of_the_disk(make_node):
    node = make_node()
    place(node)
    data = node.data / "shard-0" / "data.mdb"
    assert data.stat().st_blocks * 512 <= 80 * MIB
    node.stop()
    assert data.stat().st_blocks * 512 <= data.stat().st_size + MIB < 4 * MIB


def test_a_backup_has_nothing_reserved(make_node, tmp_path):
    node = make_node()
    place(node)
    copy = tmp_path / "backup"
    assert node.post("/actuator/backup", json={"directory": str(copy)}).status_code == 200
    assert sum(file.stat().st_blocks for file in copy.rglob("*")) * 512 < 4 * MIB
    assert run("restore", copy, "--data", tmp_path / "restored").returncode == 0
    assert (tmp_path / "restored" / "shard-0" / "data.mdb").stat().st_blocks * 512 < 4 * MIB
