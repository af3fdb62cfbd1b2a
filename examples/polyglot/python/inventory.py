"""The inventory, which takes part in the saga of each order. It keeps its stock in SQLite.

The node repeats a call until it has a response. So the inventory stores its decision under the caller's reference, in the transaction that
changes the stock, and gives a repeated call the same answer.
"""

import argparse
import hmac
from pathlib import Path
from typing import Any

import flask
from opentelemetry.trace import SpanKind
from plumbing import Database, listen, span, start_tracing

SCHEMA = """
CREATE TABLE IF NOT EXISTS stock (productName TEXT PRIMARY KEY, qty INTEGER CHECK (qty >= 0));
CREATE TABLE IF NOT EXISTS reservations (reference TEXT PRIMARY KEY, productName TEXT, qty INTEGER, status TEXT);
INSERT OR IGNORE INTO stock VALUES ('coffee', 1000), ('tea', 3);
"""


def reserve(database: Database, reference: str, product: str, qty: int) -> bool:
    with database.transaction() as db:
        if earlier := db.execute("SELECT status FROM reservations WHERE reference = ?", (reference,)).fetchone():
            return bool(earlier["status"] != "refused")
        is_taken = db.execute("UPDATE stock SET qty = qty - ? WHERE productName = ? AND qty >= ?", (qty, product, qty)).rowcount == 1
        db.execute("INSERT INTO reservations VALUES (?, ?, ?, ?)", (reference, product, qty, "reserved" if is_taken else "refused"))
        return is_taken


def release(database: Database, reference: str) -> None:
    with database.transaction() as db:
        ended = "UPDATE reservations SET status = 'released' WHERE reference = ? AND status = 'reserved' RETURNING qty, productName"
        for row in db.execute(ended, (reference,)).fetchall():
            db.execute("UPDATE stock SET qty = qty + ? WHERE productName = ?", tuple(row))


def make_app(database: Database, key: str) -> flask.Flask:
    app = flask.Flask(__name__)

    @app.get("/stock")
    def stock() -> dict[str, Any]:
        with database.connection() as db:
            return {row["productName"]: row["qty"] for row in db.execute("SELECT * FROM stock")}

    @app.route("/reservations/<reference>", methods=["PUT", "DELETE"])
    def reservation(reference: str) -> tuple[str, int]:
        request = flask.request
        if not hmac.compare_digest(request.headers.get("Authorization", "").encode(), f"Bearer {key}".encode()):
            return "The API key is wrong.", 401
        with span(f"{request.method} /reservations", SpanKind.SERVER, request.headers.get("traceparent", "")):
            if request.method == "DELETE":
                release(database, reference)
            elif not reserve(database, reference, request.get_json()["productName"], request.get_json()["qty"]):
                return "There is too little in stock.", 409
        return "", 204

    return app


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=8092)
    parser.add_argument("--database", type=Path, default=Path("data/polyglot/inventory.db"))
    parser.add_argument("--key-file", type=Path, default=Path("data/polyglot/inventory.key"))
    options = parser.parse_args()
    start_tracing("inventory")
    app = make_app(Database(options.database, SCHEMA), options.key_file.read_text().strip())
    listen(app, options.port)()


if __name__ == "__main__":
    main()
