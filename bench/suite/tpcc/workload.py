"""The size of a run, and the program that makes its rows."""

import dataclasses
import subprocess

from suite.figures import MeasuredWrongly

MIX = {"new_order": 45, "payment": 43, "order_status": 4, "delivery": 4, "stock_level": 4}  # percent


def output_of(*command, **options):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, **options)
    if done.returncode != 0:
        raise MeasuredWrongly(f"{command[0]}: {(done.stdout + done.stderr)[-2000:]}")
    return done


@dataclasses.dataclass(frozen=True)
class Workload:
    """`customers` are those of one district."""

    driver: str
    warehouses: int
    items: int
    customers: int

    @classmethod
    def of(cls, bench):
        """A scale above 1 adds warehouses, and a scale below 1 makes each smaller. With 100 customers, the last 20 orders of a district,
        which Stock-Level reads, are still undelivered, as in the full population."""
        part = min(1, bench.scale)
        return cls(bench.binary("tpcc_driver"), max(2, bench.scaled(2)), max(1000, round(100_000 * part)), 100 * max(1, round(30 * part)))

    def command(self, *words):
        return [str(word) for word in (self.driver, self.warehouses, self.items, self.customers, *words)]

    def write(self, file, *words):
        with open(file, "wb") as out:
            subprocess.run(self.command(*words), stdout=out, check=True)
        return file
