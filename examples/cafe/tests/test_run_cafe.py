"""./run.sh cafe: its first commands, and the sandbox beside the node."""

import contextlib
import os
import signal
import subprocess

import pytest
import requests

from crema import CAFE, DEADLINE_S, REPOSITORY, Node, all_rows, await_log, free_port, run, wait_until
from paying_shop import PayingShop
from sandbox import PROGRAM, Sandbox


@pytest.fixture
def run_sh(tmp_path):
    """Starts run.sh in a checkout that installs and builds nothing, each time in a process group of its own, as a shell does."""
    scripts = {"tools/install-deps.sh": "", "tools/build.sh": '[ "$*" = "release cafe" ]', "tools/build-sandbox.sh": f"echo {PROGRAM}"}
    for name in ["run.sh", "tools/with-payments.sh", "tools/require-free.sh", "tools/may-enable-faults.sh", "tools/print-cafe-commands.sh",
                 "examples", "build/release/cafe", *scripts]:
        file = tmp_path / name
        file.parent.mkdir(parents=True, exist_ok=True)
        if name in scripts:
            file.write_text(f"#!/bin/sh\n{scripts[name]}\n")
            file.chmod(0o755)
        else:
            file.symlink_to(CAFE if name == "build/release/cafe" else REPOSITORY / name)
    shop = PayingShop(Node(tmp_path, system="cafe"), Sandbox(tmp_path / "unused"))
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CREMA_")}
    groups = []

    def start(*arguments):
        with open(shop.node.output, "wb") as out:
            shop.node.process = subprocess.Popen([tmp_path / "run.sh", "cafe", "--listen", f"127.0.0.1:{shop.node.port}", "--set", "http.drainDelayMs=0", *arguments],
                                                 cwd=tmp_path, stdout=out, stderr=out, start_new_session=True,
                                                 env={**environment, "CREMA_SANDBOX_LISTEN": f"127.0.0.1:{shop.sandbox.port}"})
        groups.append(shop.node.process.pid)
        wait_until(lambda: "another terminal" in shop.node.tail() or shop.node.process.poll() is not None, "the first commands")
        return shop

    yield start
    for group in groups:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(group, signal.SIGKILL)


def listens(sandbox):
    try:
        return requests.get(sandbox.base + "/sandbox/health", timeout=DEADLINE_S).ok
    except requests.ConnectionError:
        return False


def press_ctrl_c(shop):
    shop.node.session.close()
    os.killpg(shop.node.process.pid, signal.SIGINT)
    assert shop.node.wait_for_exit() == 0
    wait_until(lambda: not listens(shop.sandbox), "the end of the sandbox")


def type_first_commands(shop):
    """Runs the printed commands that send something. Returns the id of their order, and the order."""
    commands = [line for line in shop.node.output.read_text().splitlines() if "--json" in line]
    subprocess.run(["bash", "-ec", "\n".join(commands)], check=True, timeout=DEADLINE_S)
    [(order_id, order)] = all_rows(shop.node, "orders")
    return order_id, order


def test_the_first_commands_sell_in_an_empty_cafe_and_are_not_offered_again(run_sh, tmp_path):
    shop = run_sh()
    _, order = type_first_commands(shop)
    assert order["paymentMethod"] == "Counter" and (tmp_path / "data/cafe/lock").exists()
    press_ctrl_c(shop)
    assert "/shops --json" not in run_sh().node.tail()


def test_the_sandbox_outlives_a_kill_and_ends_with_ctrl_c(run_sh):
    shop = run_sh("--payments", "stripe")
    await_log(shop.node, "no money moves")
    assert f"{shop.sandbox.base}/sandbox/ledger" in shop.node.tail()
    assert run("fault", "add", "drink", "--kind", "throw", "--url", shop.node.base, binary=CAFE).returncode == 0  # the kill removes it
    order_id, order = type_first_commands(shop)
    shop.node.kill9()
    shop.sandbox.pay(order["paymentUrl"], returns=False)

    run_sh("--payments", "stripe")
    shop.wait_for(f"/orders/{order_id}", status="Ordered")
    press_ctrl_c(shop)

    run_sh("--payments=stripe")
    assert shop.money(order_id) == (3000, 0) and shop.sandbox.ledger()["charges"] == 1
    press_ctrl_c(shop)

    assert run_sh().node.is_ready() and not listens(shop.sandbox)


def test_with_a_key_no_sandbox_starts_and_neither_gets_the_data_of_the_other(run_sh, tmp_path):
    (tmp_path / "key").write_text("test_sk_own\n")
    with_key = ["--payments", "toss", "--payments-key", "key", "--set", f"toss.url=http://127.0.0.1:{free_port()}"]
    shop = run_sh(*with_key, "--data", "data/toss")
    assert shop.node.is_ready() and not listens(shop.sandbox)
    press_ctrl_c(shop)
    assert run_sh("--payments", "toss", "--data", "data/toss").node.wait_for_exit() == 2 and "--payments-key" in shop.node.tail()

    order_id, order = type_first_commands(run_sh("--payments", "toss"))
    shop.sandbox.pay(order["paymentUrl"])
    shop.expect(f"/orders/{order_id}", status="Ordered")
    press_ctrl_c(shop)
    assert run_sh(*with_key).node.wait_for_exit() == 2 and "--data data/toss" in shop.node.tail()


@pytest.mark.parametrize("arguments, advice", [
    (["--payments"], "stripe or toss"),
    (["--payments", "paypal"], "stripe or toss"),
    (["--payments", "stripe", "--payments-key", "sk_test_1"], "needs a file"),
    (["--payments-key", "run.sh"], "needs --payments"),
    (["--payments", "stripe"], "./run.sh cafe --payments stripe"),
    (["hotel", "--data", "cafe", "--cluster", "3", "--payments", "toss"], "./run.sh cafe --payments toss"),
])
def test_wrong_options_are_rejected_before_the_build(arguments, advice):
    done = subprocess.run([REPOSITORY / "run.sh", *arguments], cwd=REPOSITORY, capture_output=True, text=True, timeout=DEADLINE_S)
    assert done.returncode == 2 and advice in done.stderr
