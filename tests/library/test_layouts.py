"""The programs that a user builds on an installation, each as one process, as a cluster with shards and as microservices."""

import datetime
import shutil

import pytest

import crema
from cafe import create
from crema import BINARY, REPOSITORY, SETTABLE_CLOCK, barrier, assert_invariants_hold, embedded, set_clock
from fixtures import make_node, sandbox  # noqa: F401
from installation import run
from layouts import LAYOUTS

pytestmark = pytest.mark.builds


def build(repository, installed):
    run("cmake", "-B", "build", "-G", "Ninja", "-DCMAKE_CXX_FLAGS_RELEASE=-O0", cwd=repository, env=installed[1])
    run("ninja", "-C", "build", "-j1", repository.name, cwd=repository, env=installed[1], timeout=900)
    return repository / "build" / repository.name


@pytest.fixture(scope="module")
def new_program(installed, tmp_path_factory):
    repository = tmp_path_factory.mktemp("layouts") / "shop"
    run(BINARY, "new", repository)
    return build(repository, installed)


@pytest.fixture(scope="module")
def tickets(installed, tmp_path_factory):
    return build(shutil.copytree(REPOSITORY / "examples" / "tickets", tmp_path_factory.mktemp("layouts") / "tickets"), installed)


@pytest.mark.parametrize("layout", ["process", "cluster"])
def test_a_new_program_takes_and_cancels_orders(make_node, new_program, layout):
    node = make_node(system="shop", binary=new_program)
    first, *_ = (create(node, "/orders", {"customer": name}) for name in ("Ann", "Ben", "Ann"))
    assert [node.post(f"/orders/{first}/cancel").status_code for _ in range(2)] == [200, 409]
    found = embedded(node.restart().get("/orders/search/findByCustomer?customer=Ann"), "orders")
    assert sorted(order["status"] for order in found) == ["Canceled", "Placed"]


def test_a_new_program_has_one_context_and_so_is_not_split(new_program, tmp_path):
    told = crema.run("serve", "--data", tmp_path, "--node", "n", "--join", "127.0.0.1:1", "--contexts", "order", binary=new_program)
    assert told.returncode != 0 and "do not split the system" in told.stderr


@pytest.mark.parametrize("layout", LAYOUTS)
def test_paid_tickets_keep_their_seats_and_unpaid_ones_expire(make_node, sandbox, tickets, layout):
    node = make_node(sandbox.settings("stripe") | SETTABLE_CLOCK, system="tickets", binary=tickets, started=False)
    sandbox.send_webhooks_to("stripe", node)
    node.start()

    def order(buyer, *seats):
        return {"buyer": buyer, "showId": 7, "seats": seats}

    def statuses():
        return [node.get(f"/orders/{order_id}").json().get("status") for order_id in (paid, unpaid)]

    paid, unpaid = create(node, "/orders", order("Ann", "A1", "A2")), create(node, "/orders", order("Ben", "A3"))
    assert node.post("/orders", json=order("Cy", "A4", "A3")).status_code == 409
    barrier(node)
    sandbox.pay(node.get(f"/checkouts/{paid}").json()["pageUrl"])
    sandbox.barrier(node)
    assert statuses() == ["Paid", "Placed"]
    set_clock(node, datetime.datetime.now(datetime.UTC) + datetime.timedelta(minutes=11))
    barrier(node)  # the sandbox may never be idle now: a node whose clock is ahead rejects its webhooks
    assert statuses() == ["Paid", "Expired"]
    assert assert_invariants_hold(node)["seats"]["right"]["sum"] == 2
    assert node.post("/orders", json=order("Cy", "A1")).status_code == 409
    create(node, "/orders", order("Cy", "A4", "A3"))
