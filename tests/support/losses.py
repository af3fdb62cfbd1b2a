"""A system of microservices in which one has lost records."""

import contextlib
import shutil

from cluster import place_with_key
from crema import assert_invariants_hold, run_ok, wait_until
from microservices import Microservices


def open_items(node):
    listed = node.get("/actuator/losses", headers=node.as_manager)
    return {item["id"]: item for item in listed.json().get("open", [])}


def await_open_items(node, count=1):
    """The shards compare their records after a recovery, which no request causes."""
    return wait_until(lambda: len(items := open_items(node)) >= count and items, "the open items")


@contextlib.contextmanager
def lost_payments(directory, count, settings=None):
    """Yields the system, and the ids of the open items: one for each order whose payment is lost."""
    with Microservices(directory / "split", settings=settings).start() as system:
        payment = system.nodes["payment"]
        place_with_key(system.gateway)
        assert_invariants_hold(system.gateway)
        payment.kill9()
        shutil.copytree(payment.data, directory / "snapshot")
        payment.launch()
        system.wait_until_whole()
        ids = [f"order/{place_with_key(system.gateway)}" for _ in range(count)]
        assert_invariants_hold(system.gateway)
        payment.kill9()
        shutil.rmtree(payment.data)
        shutil.move(directory / "snapshot", payment.data)
        run_ok("recover", "--data", payment.data, "--yes")
        payment.launch()
        system.wait_until_whole()
        assert set(await_open_items(system.gateway, count)) == set(ids)
        yield system, ids
