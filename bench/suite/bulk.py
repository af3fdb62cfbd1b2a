"""Data directories that bulk_load fills."""

import shutil
import subprocess

from suite.figures import MeasuredWrongly


def bulk_load(bench, directory, orders, orders_a_phone=1, keep=False, flags=()):
    """Fills DIRECTORY/data, the layout of a crema.Node, with `orders` complete orders. With `keep`, existing orders count."""
    if not keep:
        shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True, exist_ok=True)
    bench.progress(f"{directory.name}: loading {orders:,} orders")
    ended = subprocess.run([bench.binary("bulk_load"), *flags, str(directory / "data"), str(orders), str(orders_a_phone)])
    if ended.returncode != 0:
        raise MeasuredWrongly(f"bulk_load ended with {ended.returncode}; what it said is above")


def year_of_orders(bench, orders):
    """The directory of a node whose orders are spread over 2025, ten for each customer. It is kept from run to run: add no orders to it."""
    directory = bench.directory / f"year-{orders}"
    if not (directory / "complete").exists():
        bulk_load(bench, directory, orders, orders_a_phone=10, flags=["--year"])
        (directory / "complete").touch()
    return directory
