"""The PL/pgSQL functions of bench/tpcc/, which pgbench calls as prepared statements."""

import collections
import contextlib
import os
import re
import time

import crema
from postgresql import PROGRAMS, Database
from suite.tpcc.side import Side
from suite.tpcc.workload import MIX, output_of

SQL = crema.REPOSITORY / "bench" / "tpcc"
TABLES = ("warehouse", "district", "item", "stock", "customer", "history", "orders", "order_line", "new_order")
# Every commit is synced, which is the default. All data fit into the buffers, and the only checkpoints are those of settle().
TUNED = {"shared_buffers": "2GB", "wal_buffers": "64MB", "max_wal_size": "16GB", "checkpoint_timeout": "15min",
         "maintenance_work_mem": "256MB", "random_page_cost": 1.1, "jit": "off", "plan_cache_mode": "force_generic_plan"}
DISTRICTS = """SELECT w_id, ytd, next_o_id, o.last, o.n, q.first, q.last, q.n, o.lines, l.n FROM district
    JOIN (SELECT w_id, d_id, max(o_id) AS last, count(*) AS n, sum(ol_cnt) AS lines FROM orders GROUP BY 1, 2) o USING (w_id, d_id)
    LEFT JOIN (SELECT w_id, d_id, min(o_id) AS first, max(o_id) AS last, count(*) AS n FROM new_order GROUP BY 1, 2) q USING (w_id, d_id)
    JOIN (SELECT w_id, d_id, count(*) AS n FROM order_line GROUP BY 1, 2) l USING (w_id, d_id)"""


def scripts(size):
    """The script of pgbench for each transaction. The inputs are the same as in bench/tpcc/terminals.cpp."""
    def script(call, **variables):
        variables = {"w": f":client_id % {size.warehouses} + 1", "d": "random(1, 10)", **variables}
        return "".join(f"\\set {name} {value}\n" for name, value in variables.items()) + f"SELECT {call};\n"

    def nurand(a, low, high, c):
        return f"((random(0, {a}) | random({low}, {high})) + {c}) % {high - low + 1} + {low}"

    def either(condition, yes, no):
        return f"CASE WHEN {condition} THEN {yes} ELSE {no} END"

    def percent(p):
        return f"random(1, 100) <= {p}"

    other_warehouse = f"(:w + random(0, {size.warehouses - 2})) % {size.warehouses} + 1"
    customer = nurand(1023, 1, size.customers, 259)
    who = {"c": either(percent(60), 0, customer), "last": nurand(255, 0, min(999, size.customers - 1), 223)}
    lines = {}
    for k in range(1, 16):
        lines[f"i{k}"] = either(f":wrong AND :n = {k}", size.items + 1, nurand(8191, 1, size.items, 7911))
        lines[f"s{k}"] = either(percent(1), other_warehouse, ":w")
        lines[f"q{k}"] = "random(1, 10)"
    arrays = ", ".join("ARRAY[" + ", ".join(f":{column}{k}" for k in range(1, 16)) + "]::int[]" for column in "isq")
    return {"new_order": script(f"new_order(:w, :d, :c, :n, {arrays})", c=customer, n="random(5, 15)", wrong=percent(1), **lines),
            "payment": script("payment(:w, :d, :cw, :cd, :c, :last, :paid)", far=percent(15), cw=either(":far", other_warehouse, ":w"),
                              cd=either(":far", "random(1, 10)", ":d"), paid="random(100, 500000)", **who),
            "order_status": script("order_status(:w, :d, :c, :last)", **who),
            "delivery": script("delivery(:w, :carrier)", carrier="random(1, 10)"),
            "stock_level": script("stock_level(:w, :d, :below)", d=f":client_id / {size.warehouses} % 10 + 1", below="random(10, 20)")}


class PostgresqlSide(Side):
    name = "PostgreSQL"

    def __init__(self, workload, database, isolation):
        self.isolation = isolation
        self.workload, self.database, self.directory = workload, database, database.directory
        self.pids, self.directories = {database.pid()}, [database.directory / "data"]
        for kind, script in scripts(workload).items():
            (self.directory / f"{kind}.pgbench").write_text(script)

    def psql(self, *words, **options):
        return output_of(PROGRAMS / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", self.database.url, *words, **options).stdout

    def write_files(self):
        return [self.workload.write(self.directory / table, "copy", table) for table in TABLES]

    def load(self, files):
        self.psql("-f", SQL / "tables.sql", "-f", SQL / "transactions.sql")
        for file in files:
            columns = self.psql("-c", "SELECT string_agg(attname, ',' ORDER BY attnum) FROM pg_attribute "
                                      f"WHERE attrelid = '{file.name}'::regclass AND attnum > 0 AND NOT atthasdef")
            with open(file, "rb") as rows:
                self.psql("-c", f"COPY {file.name} ({columns}) FROM STDIN", stdin=rows)
        self.psql("-f", SQL / "keys.sql")

    def run(self, only, clients, seconds, count):
        """pgbench repeats a transaction after a serialization failure or a deadlock."""
        kinds = [kind for kind in MIX if only in ("mix", kind)]
        report = output_of(PROGRAMS / "pgbench", "-n", "-M", "prepared", f"-c{clients}", "-j2", "--max-tries=1000", "-l",
                           f"-t{count}" if count else f"-T{seconds}", *(f"-f{kind}.pgbench@{MIX[kind]}" for kind in kinds),
                           self.database.url, cwd=self.directory,
                           env={**os.environ, "PGOPTIONS": f"-c default_transaction_isolation={self.isolation}"}).stdout
        times, seen = collections.defaultdict(list), {"failed": 0}
        for log in self.directory.glob("pgbench_log.*"):
            for _, _, microseconds, script, *_ in map(str.split, log.read_text().splitlines()):
                if microseconds.isdigit():
                    times[kinds[int(script)]].append(int(microseconds))
                else:
                    seen["failed"] += 1
            os.remove(log)
        for kind, each in times.items():
            each.sort()
            seen[kind] = {"count": len(each), "p50": each[len(each) // 2], "p99": each[len(each) * 99 // 100]}
        seen["ms"] = 1000 * sum(map(len, times.values())) / float(re.search(r"tps = ([\d.]+)", report)[1])
        return seen

    def settle(self):
        self.psql("-c", "CHECKPOINT")
        time.sleep(1)  # as long as on Crema's side

    def rows(self, query):
        return [tuple(int(n or 0) for n in line.split("|")) for line in self.psql("-c", query).splitlines()]

    def totals(self):
        return {"warehouses": dict(self.rows("SELECT w_id, ytd FROM warehouse")),
                "districts": self.rows(DISTRICTS),
                "history": dict(self.rows("SELECT w_id, sum(amount) FROM history GROUP BY 1")),
                "paid": self.rows("SELECT sum(c_ytd_payment) FROM customer")[0][0],
                "taken": self.rows("SELECT sum(s_order_cnt) FROM stock")[0][0],
                "new_lines": self.rows(f"SELECT count(*) FROM order_line WHERE o_id > {self.workload.customers}")[0][0]}


@contextlib.contextmanager
def postgresql_side(bench, workload):
    database = Database(TUNED)
    try:
        yield PostgresqlSide(workload, database, "serializable" if bench.is_serializable else r"read\ committed")
    finally:
        database.end()
