"""The same orders behind HTTP, behind the C++ client, and in PostgreSQL. A side answers a query for a check, or repeats it for a timing."""

import csv
import http.client
import io
import json
import pathlib
import subprocess
import time
from collections.abc import Sequence
from typing import Any, Protocol

import crema
from postgresql import Database
from suite.figures import MeasuredWrongly
from suite.reads.queries import INDEXES, TABLE, Query
from suite.servers import processor_s
from suite.tpcc.workload import output_of

Rows = list[tuple[str, ...]]
COMPARED = ("id", "productName", "qty", "amt", "count()", "sum(amt)")


class Side(Protocol):
    def answer(self, query: Query, n: int) -> Rows: ...

    def processor_s(self, query: Query, numbers: Sequence[int]) -> float:
        """The processor time of the servers for one request with each number."""


def compared(rows: Sequence[dict[str, Any]]) -> Rows:
    return [tuple(str(row[name]) for name in COMPARED if name in row) for row in rows]


def rows_in_csv(text: str) -> Rows:
    return compared(list(csv.DictReader(io.StringIO(text))))


class HttpSide:
    def __init__(self, nodes: Sequence[crema.Node], door: crema.Node) -> None:
        self.nodes, self.door = nodes, door

    def get_all(self, query: Query, numbers: Sequence[int], media: str = "text/csv") -> bytes:
        """Returns the last response."""
        connection, body = http.client.HTTPConnection("127.0.0.1", self.door.port), b""
        for n in numbers:
            connection.request("GET", query.path_with(n), headers={"Accept": media if query.is_csv else "application/json"})
            response = connection.getresponse()
            body = response.read()
            if response.status != 200:
                raise MeasuredWrongly(f"{query.name}: {response.status}, {body[:200]!r}")
        connection.close()
        return body

    def answer(self, query: Query, n: int) -> Rows:
        body = self.get_all(query, [n]).decode("utf-8-sig")
        if query.is_csv:
            return rows_in_csv(body)
        found = json.loads(body)
        rows = next(iter(found["_embedded"].values())) if "_embedded" in found else [found]
        return compared([{"id": row["_links"]["self"]["href"].rpartition("/")[2], **row} if "_links" in row else row for row in rows])

    def processor_s(self, query: Query, numbers: Sequence[int]) -> float:
        before = sum(processor_s(node.process) for node in self.nodes)
        self.get_all(query, numbers)
        return float(sum(processor_s(node.process) for node in self.nodes) - before)


class ClientSide:
    """bench/embedded_reads.cpp, which returns only the first column of the rows."""

    def __init__(self, program: "subprocess.Popen[str]") -> None:
        self.program = program

    def ask(self, paths: Sequence[str]) -> list[str]:
        assert self.program.stdin and self.program.stdout
        self.program.stdin.write(" ".join(paths) + "\n")
        return self.program.stdout.readline().split("\t")[:-1]

    def answer(self, query: Query, n: int) -> Rows:
        return [(first,) for first in self.ask([query.path_with(n)])]

    def processor_s(self, query: Query, numbers: Sequence[int]) -> float:
        before = processor_s(self.program)
        self.ask([query.path_with(n) for n in numbers])
        return float(processor_s(self.program) - before)


class PostgresqlSide:
    """Like the node, the server produces the JSON or the CSV. Statements are prepared, and the session stays open."""

    def __init__(self, database: Database, session: "subprocess.Popen[str]") -> None:
        self.database, self.session = database, session
        self.backend = int(self.execute("SELECT pg_backend_pid();"))

    def execute(self, script: str) -> str:
        assert self.session.stdin and self.session.stdout
        self.session.stdin.write(f"{script}\n\\echo end of output\n")
        self.session.stdin.flush()
        return "".join(iter(self.session.stdout.readline, "end of output\n"))

    def load(self, orders_csv: pathlib.Path) -> None:
        indexes = "".join(f"CREATE INDEX ON orders ({columns});" for columns in INDEXES)
        self.database.do(f"SET client_min_messages = warning; DROP TABLE IF EXISTS orders; {TABLE}")
        with open(orders_csv, "rb") as rows:
            output_of("psql", "-Xq", self.database.url, "-c", "COPY orders FROM STDIN (FORMAT csv, HEADER match)", stdin=rows)
        self.database.do(indexes)
        self.database.do("VACUUM (ANALYZE, FREEZE) orders")
        self.database.do("CHECKPOINT")

    @staticmethod
    def script(query: Query, numbers: Sequence[int]) -> str:
        if query.is_csv:
            return f"COPY ({query.sql}) TO STDOUT (FORMAT csv, HEADER);\n" * len(numbers)
        prepare = f"PREPARE q (bigint) AS SELECT row_to_json(t) FROM ({query.sql.replace(':n', '$1')}) t;\n"
        return prepare + "".join(f"EXECUTE q ({n});\n" for n in numbers) + "DEALLOCATE q;"

    def answer(self, query: Query, n: int) -> Rows:
        text = self.execute(self.script(query, [n]))
        return rows_in_csv(text) if query.is_csv else compared([json.loads(line) for line in text.splitlines()])

    def processor_s(self, query: Query, numbers: Sequence[int]) -> float:
        clock = ~self.backend << 3 | 2  # as in servers.processor_s()
        before = time.clock_gettime(clock)
        self.execute(f"\\o /dev/null\n{self.script(query, numbers)}\n\\o")
        return time.clock_gettime(clock) - before
