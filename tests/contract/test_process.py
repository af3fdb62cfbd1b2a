"""The process and its environment: standard streams, signals, limits, secrets."""

import os
import resource
import signal
import socket
import subprocess
import threading
import time

import pytest
import requests

from crema import DEADLINE_S, await_log, await_text, order_body, place, total, wait_until


def launch(node, **options):
    """Launches the process without Node's output redirection."""
    assert node.process is None
    node.process = subprocess.Popen(node.command(), **options)
    node.await_ready()


def test_a_crash_prints_its_stack(make_node):
    node = make_node(prefix=["prlimit", "--core=0"])
    node.process.send_signal(signal.SIGABRT)
    assert node.wait_for_exit() == -signal.SIGABRT
    assert "crema::" in node.output.read_text().partition("crashed with SIGABRT")[2]


def test_closed_standard_streams_stay_away_from_the_data(make_node):
    node = make_node(started=False)
    launch(node, preexec_fn=lambda: [os.close(stream) for stream in (0, 1, 2)])
    for stream in (0, 1, 2):
        assert os.readlink(f"/proc/{node.process.pid}/fd/{stream}") == "/dev/null"
    order_id = place(node)
    node.stop()
    node.start()
    assert node.get(f"/orders/{order_id}").status_code == 200


def test_an_address_that_is_taken_is_rejected_with_what_to_do(make_node):
    node = make_node()
    second = make_node(name="second", started=False)
    second.port = node.port
    said = second.startup_error()
    assert "Address already in use; choose another address with --listen" in said and str(node.port) in said


def test_the_limit_of_a_files_size_is_an_error_with_words(make_node):
    """By default, SIGXFSZ would end the process without a message."""
    node = make_node({"data.preallocateBytes": 0, "data.logSegmentBytes": 65536, "data.flushBytes": 65536, "log.access": "false"}, started=False)
    limit = 512 << 10
    node.output.touch()
    with open(node.output, "ab") as out:
        launch(node, stdout=out, stderr=out, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (limit, limit)))
    acknowledged = 0
    try:
        for _ in range(20000):
            acknowledged += node.post("/orders", json=order_body()).status_code == 201
    except requests.RequestException:
        pass
    assert node.wait_for_exit() == 1
    assert "the data file could not be written" in node.tail()
    node.start()
    assert total(node, "orders") >= acknowledged > 0


def test_sighup_takes_a_new_token_from_its_file(make_node, tmp_path):
    file = tmp_path / "token"
    file.write_text("first\n")
    node = make_node({"http.managementTokenFile": file})
    may = lambda token: node.get("/actuator/contexts", headers={"Authorization": f"Bearer {token}"}).status_code == 200
    assert may("first") and not may("second")
    file.write_text("second\n")
    node.reload(lambda: may("second"))
    assert not may("first")
    file.write_text("")
    node.process.send_signal(signal.SIGHUP)
    await_log(node, "is empty")
    assert may("second")
    place(node)
    node.stop()


def test_sighup_opens_the_log_files_anew(make_node):
    """Like logrotate: renames the files, then signals the process."""
    node = make_node()
    logs = {name: node.data / "logs" / name for name in ("crema.log", "access.log")}
    moved = {name: file.with_suffix(".moved") for name, file in logs.items()}

    def leave_lines(phone):
        """Causes one line in each file: a notification, and a request that contains the number."""
        place(node, phone)
        node.get(f"/nothing-of-{phone}")

    def await_lines(files, phone):
        for file in files.values():
            await_text(file, phone)

    leave_lines("01000000001")
    await_lines(logs, "01000000001")
    for name, file in logs.items():
        file.rename(moved[name])
    leave_lines("01000000002")
    await_lines(moved, "01000000002")
    assert not any(file.exists() for file in logs.values())
    node.reload(lambda: all(file.exists() for file in logs.values()))
    leave_lines("01000000003")
    await_lines(logs, "01000000003")
    for name, file in logs.items():
        assert "01000000001" in moved[name].read_text() and "01000000003" not in moved[name].read_text()
        assert "01000000001" not in file.read_text() and "01000000002" not in file.read_text()
        assert file.stat().st_mode & 0o777 == 0o600


def test_the_access_log_does_not_say_whom_somebody_has_searched(make_node):
    node = make_node()
    assert node.get("/mypages/search/findByPhoneNumber?phoneNumber=01000000001").status_code == 200
    log = node.data / "logs" / "access.log"
    await_text(log, "/mypages/search/findByPhoneNumber?phoneNumber=***")
    assert "01000000001" not in log.read_text()


@pytest.mark.parametrize("settings", [{"http.managementToken": ""}, {"http.managementToken": " "}])
def test_an_empty_secret_stops_the_start_with_one_line(make_node, settings):
    said = make_node(settings, started=False).startup_error(2).splitlines()
    assert len(said) == 1 and "http.managementToken" in said[0]


def test_an_empty_secret_file_stops_the_start_with_one_line(make_node, tmp_path):
    (tmp_path / "token").write_text("\n")
    node = make_node({"http.managementTokenFile": tmp_path / "token"}, started=False)
    assert "is empty" in node.startup_error(2)


def test_told_to_stop_a_node_says_so_to_its_probes_before_the_door_closes(make_node):
    node = make_node({"http.drainDelayMs": 60000})
    node.begin_to_stop()
    answer = node.post("/orders", json=order_body())
    assert answer.status_code == 201 and answer.headers["Connection"] == "close"
    assert node.get("/actuator/health/liveness").status_code == 200
    node.terminate()  # a second signal skips the delay
    assert node.wait_for_exit() == 0


def test_the_delay_of_a_stop_ends_by_itself(make_node):
    node = make_node({"http.drainDelayMs": 300})
    began = time.monotonic()
    node.stop()
    assert time.monotonic() - began >= 0.3


def test_a_stop_with_too_few_descriptors_ends(make_node):
    node = make_node({"http.drainTimeoutMs": 2000}, started=False)
    node.output.touch()
    with open(node.output, "ab") as out:
        launch(node, stdout=out, stderr=out, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (64, 64)))
    await_log(node, "the file descriptor limit is too low for")
    order_id = place(node)
    waiting = [socket.create_connection(("127.0.0.1", node.port)) for _ in range(100)]
    wait_until(lambda: len(os.listdir(f"/proc/{node.process.pid}/fd")) >= 64, "no descriptor left")
    node.terminate()
    try:
        assert node.wait_for_exit() == 0
    finally:
        for s in waiting:
            s.close()
    node.start()
    assert node.get(f"/orders/{order_id}").status_code == 200


def test_a_node_that_starts_says_that_it_is_starting(make_node):
    """A request during startup is served, or told that the node is starting. None reports a stopped context."""
    node = make_node()
    for _ in range(3):
        node.stop()
        node.launch()
        told = []

        def order():
            while not node.is_ready():
                try:
                    answer = requests.post(node.base + "/orders", json=order_body(), timeout=DEADLINE_S)
                    told.append(answer.json().get("detail", ""))
                except requests.ConnectionError:
                    pass

        callers = [threading.Thread(target=order) for _ in range(4)]
        for caller in callers:
            caller.start()
        for caller in callers:
            caller.join()
        assert not [detail for detail in told if "is stopped" in detail]


def test_a_node_is_ready_only_when_all_its_shards_have_started(make_node):
    node = make_node({"cluster.shards": 24})
    for _ in range(20):
        node.stop()
        node.launch()
        wait_until(node.is_ready_or_dead, "readiness", pause_s=0)
        assert {context["state"] for context in node.get("/actuator/contexts").json()} == {"running"}


def test_a_node_on_one_core_has_as_few_threads_as_if_it_were_told_so_and_none_interrupts_another(make_node):
    def threads_of(node):
        place(node)
        return [int(thread) for thread in os.listdir(f"/proc/{node.process.pid}/task")]

    on_one_core = ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))]
    by_itself, told = (make_node(settings, prefix=on_one_core) for settings in ({}, {"runtime.threads": 1, "http.threads": 1}))
    wait_until(lambda: len(threads_of(by_itself)) == len(threads_of(told)), "the threads of the start have ended")
    assert os.sched_getscheduler(by_itself.process.pid) == os.SCHED_BATCH
