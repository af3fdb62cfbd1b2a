"""An incomplete or wrong data directory is never served as if it were another one, or an empty one."""

import json
import os
import pathlib
import shutil
import stat
import subprocess
import threading
import time

import pytest

from crema import BINARY, DEADLINE_S, Node, await_path, await_text, barrier, order_body, place, run, run_ok, total, wait_until

MIB = 1024 * 1024


@pytest.fixture
def mounted(tmp_path):
    """mounted(options…) returns the mount point of a new file system."""
    made = []

    def mount(*options):
        path = tmp_path / f"mounted{len(made)}"
        path.mkdir()
        if subprocess.run(["mount", *options, path], capture_output=True).returncode != 0:
            pytest.skip("only root can mount what this test needs")
        made.append(path)
        return path

    yield mount
    for path in made:
        subprocess.run(["umount", "--lazy", path], check=True)


def rejected(node):
    """Starts the node, which must fail. Returns the error line."""
    node.launch()
    assert node.wait_for_exit() == 1, node.tail()
    return [line for line in node.tail().splitlines() if line.startswith("crema: ")][-1]


def start_or_rejection(node):
    """Returns None if the node started, otherwise the error line."""
    node.launch()
    wait_until(lambda: node.process.poll() is not None or node.is_ready(), "a start or a rejection")
    if node.process.poll() is None:
        return None
    assert node.wait_for_exit() == 1, node.tail()
    return [line for line in node.tail().splitlines() if line.startswith("crema: ")][-1]


class Orders:
    """Customers who order until they are stopped. `placed` tracks the acknowledged orders."""

    def __init__(self, node, threads=4):
        self.node, self.placed, self._end, self._lock = node, 0, threading.Event(), threading.Lock()
        self._threads = [threading.Thread(target=self._order) for _ in range(threads)]

    def _order(self):
        while not self._end.is_set():
            if self.node.post("/orders", json=order_body()).status_code == 201:
                with self._lock:
                    self.placed += 1

    def await_placed(self, count):
        wait_until(lambda: self.placed >= count, f"{count} orders")

    def __enter__(self):
        for t in self._threads:
            t.start()
        return self

    def __exit__(self, *_):
        self._end.set()
        for t in self._threads:
            t.join()


def copy_slowly(source, target):
    """Simulates cp on a busy machine."""
    with open(source, "rb") as from_, open(target, "wb") as to:
        while piece := from_.read(64 * 1024):
            to.write(piece)


def test_an_empty_or_missing_data_file_is_not_a_new_system(make_node):
    node = make_node()
    place(node)
    node.stop()
    data = node.data / "shard-0" / "data.mdb"
    kept = data.read_bytes()
    data.write_bytes(b"")
    assert "is empty: its contents are lost; 'crema recover' shows" in rejected(node)
    assert data.stat().st_size == 0
    data.unlink()
    assert "is missing from an initialized directory; 'crema recover' shows" in rejected(node)
    assert not data.exists()
    data.write_bytes(kept[: len(kept) // 2])
    assert "is incomplete (it is shorter than its contents require)" in rejected(node)
    data.write_bytes(kept)
    node.start()
    assert total(node, "orders") == 1


def test_a_lost_shard_is_not_a_new_system(make_node):
    node = make_node()
    place(node)
    node.stop()
    assert {"shard-0", "log"} <= {entry.name for entry in node.data.iterdir()}
    shutil.rmtree(node.data / "shard-0")
    assert "lacks shard-0; 'crema recover' shows" in rejected(node)


def test_the_directory_of_a_single_shard_is_only_verified(make_node, tmp_path):
    node = make_node()
    place(node)
    node.stop()
    node.data /= "shard-0"
    for error in (rejected(node), run("recover", "--data", node.data).stderr, run("restore", node.data, "--data", tmp_path / "restored").stderr):
        assert "is the directory of a single shard" in error
    run_ok("verify", "--data", node.data)


def test_a_first_start_that_was_killed_can_be_repeated_with_another_number_of_shards(make_node):
    node = make_node({"cluster.shards": 3}, started=False)
    for shard in range(5):
        (node.data / f"shard-{shard}").mkdir(parents=True)
    (node.data / "shard-0" / "contents").write_text("holds one\nstate being-made\n")
    (node.data / "shard-0" / "data.mdb").touch()
    place(node.start())


def test_copies_taken_while_the_node_writes_are_whole_or_rejected(make_node, tmp_path):
    node = make_node()
    copies = []
    with Orders(node) as orders:
        orders.await_placed(50)
        for n in range(8):
            before = orders.placed
            copy = make_node(name=f"copy{n}", started=False)
            (copy.data / "shard-0").mkdir(parents=True)
            copy_slowly(node.data / "shard-0" / "data.mdb", copy.data / "shard-0" / "data.mdb")
            copies.append((copy, before))
            orders.await_placed(before + 21)
    node.stop()
    for copy, before in copies:
        why = start_or_rejection(copy)
        if why is None:
            assert total(copy, "orders") >= before
            copy.stop()
            assert run("verify", "--data", copy.data).returncode == 0
        else:
            assert "is incomplete" in why or "damaged" in why, why
            assert start_or_rejection(copy) is not None  # the second start rejects the incomplete copy too


def test_a_killed_nodes_copy_is_checked_and_served(make_node):
    node = make_node()
    for _ in range(20):
        place(node)
    barrier(node)
    node.kill9()
    copy = make_node(name="copy", started=False)
    shutil.copytree(node.data, copy.data)
    copy.start()
    await_text(copy.output, "all data is verified before 'cafeteria' is served")
    assert total(copy, "orders") == 20
    node.start()
    assert "is verified before" not in node.tail()


def test_a_killed_nodes_copy_with_damaged_pages_is_rejected_with_the_place(make_node):
    node = make_node()
    for _ in range(20):
        place(node)
    barrier(node)
    node.restart()  # moves the log's entries to the data file
    place(node)
    barrier(node)
    node.kill9()
    size = len((node.data / "shard-0" / "data.mdb").read_bytes().rstrip(b"\0"))
    tried = 0
    for page in range(2, size // 4096):
        copy = make_node(name=f"copy{page}", started=False)
        shutil.copytree(node.data, copy.data)
        with open(copy.data / "shard-0" / "data.mdb", "r+b") as file:
            file.seek(page * 4096)
            file.write(bytes(4096))
        damaged = json.loads(run("verify", "--data", copy.data, "--json").stdout)
        if damaged["readable"] or "list of tables" in damaged["faults"][0]:
            continue
        tried += 1
        why = rejected(copy)
        assert f"and it is incomplete. The first of {damaged['faultsTotal']} faults: {damaged['faults'][0]}" in why, why
        if tried == 5:
            break
    assert tried == 5


@pytest.mark.parametrize("copies", [False, True])
def test_what_was_being_made_when_its_maker_was_killed_is_rejected_until_it_is_whole(make_node, tmp_path, rng, copies):
    node = make_node()
    with Orders(node) as orders:
        orders.await_placed(300)
    barrier(node)
    assert node.post("/actuator/backup", json={"directory": str(tmp_path / "backup")}).ok
    node.stop()
    placed, source = total_of(node.data), tmp_path / "backup" if copies else node.data

    def killed_at(share, *arguments):
        began = time.monotonic()
        with subprocess.Popen([BINARY, *map(str, arguments)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                process.wait(share * whole_s)
            except subprocess.TimeoutExpired:
                process.kill()
        return time.monotonic() - began

    def killed_once_begun(data):
        with subprocess.Popen([BINARY, "restore", source, "--data", data], stdout=subprocess.DEVNULL) as process:
            await_path(data / "shard-0" / "contents")
            process.kill()

    whole_s = DEADLINE_S
    whole_s = killed_at(1, "restore", source, "--data", tmp_path / "whole")
    outcomes = set()
    for n in range(12):
        target = make_node(name=f"restored{n}", started=False)
        if n < 2:  # random timing alone may miss the write phase
            killed_once_begun(target.data)
        else:
            killed_at(rng.random(), "restore", source, "--data", target.data)
        if not target.data.exists():
            continue
        why = start_or_rejection(target) if (target.data / "shard-0" / "contents").exists() else None
        if why is None and target.process is not None:
            target.stop()
            assert total_of(target.data) == placed
            outcomes.add("whole")
        elif why is not None:
            assert "crema restore" in why, why
            outcomes.add("rejected")
    assert "rejected" in outcomes
    if copies:
        return

    whole_s = killed_at(1, "verify", "--rebuild-views", "--data", node.data)
    for _ in range(6):
        killed_at(rng.random(), "verify", "--rebuild-views", "--data", node.data)
        checked = run("verify", "--data", node.data)
        if checked.returncode != 0:
            assert "--rebuild-views" in checked.stdout
            assert "crema verify --rebuild-views" in rejected(node)
    assert run("verify", "--rebuild-views", "--data", node.data).returncode == 0
    node.start()
    assert total(node, "orders") == total(node, "drinks") == placed


def total_of(data):
    """Counts the orders in a directory that is not being served."""
    node = Node(data.parent)
    node.data = data
    node.start()
    try:
        return total(node, "orders")
    finally:
        node.stop()


def test_a_directory_is_of_one_system_or_of_several(make_node):
    one = make_node(name="one")
    place(one)
    both = make_node(name="both", system="--all", started=False)
    both.data = one.data
    assert "Another process" in rejected(both)
    one.stop()
    assert "holds one system; serve that system without --all" in rejected(both)
    assert not (one.data / "hotel").exists()

    several = make_node(name="several", system="--all")
    assert several.post("/cafeteria/orders", json=order_body()).status_code == 201
    alone = make_node(name="alone", started=False)
    alone.data = several.data
    assert "holds several systems" in rejected(alone)
    several.stop()
    assert "holds several systems" in rejected(alone)
    assert not (several.data / "shard-0").exists()
    said = run("verify", "--data", several.data)
    assert said.returncode == 1 and "holds several systems" in said.stderr
    shutil.rmtree(several.data / "hotel")
    assert str(several.data / "hotel") in rejected(several)
    assert not (several.data / "hotel").exists()

    alone.data = several.data / "cafeteria"
    alone.start()
    assert total(alone, "orders") == 1


def test_a_read_only_medium_is_verified_and_restored_from(make_node, mounted, tmp_path):
    node = make_node()
    for _ in range(5):
        place(node)
    barrier(node)
    copy = tmp_path / "backup"
    assert node.post("/actuator/backup", json={"directory": str(copy)}).status_code == 200
    before = sorted(p.name for p in copy.iterdir())
    medium = mounted("--bind", copy)
    subprocess.run(["mount", "-o", "remount,bind,ro", medium], check=True)
    with pytest.raises(OSError):
        (medium / "probe").touch()
    run_ok("verify", "--data", medium)
    assert run("restore", medium, "--data", tmp_path / "restored").returncode == 0
    assert total_of(tmp_path / "restored") == 5
    assert sorted(p.name for p in copy.iterdir()) == before


def test_what_is_written_is_its_owners_alone(make_node, tmp_path):
    copy, restored = tmp_path / "b" / "backup", tmp_path / "r" / "restored"
    node = make_node({"log.fileBytesMax": 65536})
    with Orders(node, 2) as orders:
        orders.await_placed(200)
        await_text(node.data / "logs" / "crema.1.log", "\n")  # the log has rotated
    assert node.post("/actuator/backup", json={"directory": str(copy)}).status_code == 200
    assert run("restore", copy, "--data", restored).returncode == 0
    looked_at = 0
    for top in (node.data, copy.parent, restored.parent):
        for path in [top, *top.rglob("*")]:
            mode = stat.S_IMODE(path.stat().st_mode)
            assert mode == (0o700 if path.is_dir() else 0o600), f"{path}: {mode:o}"
            looked_at += 1
    assert looked_at >= 14


def test_a_backup_leaves_the_reserve_of_the_disk(make_node, mounted):
    disk = mounted("-t", "tmpfs", "-o", "size=64m", "none")
    node = make_node({"data.reserveBytes": 8 * MIB, "data.preallocateBytes": 4 * MIB, "data.logSegmentBytes": MIB}, started=False)
    node.data = disk / "data"
    node.start()
    with Orders(node) as orders:
        orders.await_placed(100)
    found = os.statvfs(disk)
    (disk / "ballast").write_bytes(bytes(found.f_bavail * found.f_frsize - 12 * MIB))
    copy = disk / "backup"
    answer = node.post("/actuator/backup", json={"directory": str(copy)})
    assert answer.status_code == 503 and "data.reserveBytes" in answer.json()["detail"], answer.text
    assert list(copy.iterdir()) == []
    place(node)
    assert node.is_ready()
    (disk / "ballast").unlink()
    assert node.post("/actuator/backup", json={"directory": str(copy)}).status_code == 200
    assert run("verify", "--data", copy).returncode == 0


def test_a_stop_ends_a_backup_that_is_under_way(make_node, tmp_path):
    """Whether or not the copy finished first, it is either complete or absent, and the node exits normally."""
    node = make_node()
    with Orders(node) as orders:
        orders.await_placed(100)
    copy = tmp_path / "backup"
    answers = []
    asked = threading.Thread(target=lambda: answers.append(node.post("/actuator/backup", json={"directory": str(copy)})))
    asked.start()
    await_path(copy)
    node.terminate()
    assert node.wait_for_exit() == 0
    asked.join()
    if answers[0].status_code == 200:
        assert run("verify", "--data", copy).returncode == 0
    else:
        assert answers[0].status_code == 503
        assert list(copy.iterdir()) == []


def test_half_a_backup_is_not_one(tmp_path):
    half = tmp_path / "half"
    (half / "unfinished").mkdir(parents=True)
    for arguments in (["verify", "--data", half], ["restore", half, "--data", tmp_path / "restored"]):
        said = run(*arguments)
        assert said.returncode == 1 and "was not finished" in said.stderr
    assert not pathlib.Path(tmp_path / "restored" / "shard-0" / "data.mdb").exists()
