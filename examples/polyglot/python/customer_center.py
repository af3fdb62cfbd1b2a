"""The cafeteria's customer center. It follows the events as a consumer group, keeps each customer's pages in SQLite, and serves them.

The node delivers an event at least once. The transaction that applies an event also stores its position, so it takes effect exactly once.
"""

import argparse
import json
import logging
import os
import re
import sqlite3
import threading
import time
from pathlib import Path
from typing import Any

import flask
import phonenumbers
import requests
from opentelemetry.trace import SpanKind
from plumbing import Database, listen, span, start_tracing

GROUP = "customer-center"
SCHEMA = """
CREATE TABLE IF NOT EXISTS handled (timeline TEXT, position INTEGER, PRIMARY KEY (timeline, position)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS pages (orderId INTEGER PRIMARY KEY, phoneNumber TEXT, productName TEXT, qty INTEGER, amt INTEGER,
                                  isCanceled INTEGER DEFAULT 0, progress TEXT DEFAULT 'Ordered');
CREATE INDEX IF NOT EXISTS pages_by_phone ON pages (phoneNumber);
CREATE TABLE IF NOT EXISTS customers (phoneNumber TEXT PRIMARY KEY, spent INTEGER);
"""
PAGES = """SELECT orderId, phoneNumber, productName, qty, amt, iif(isCanceled, 'OrderCanceled', progress) AS status
           FROM pages WHERE phoneNumber IS NOT NULL"""

# Only the events of one aggregate arrive in order. So the order, its drink and its payment each have columns of their own.
ORDER = """INSERT INTO pages (orderId, phoneNumber, productName, qty, amt, isCanceled)
           VALUES (:id, :phoneNumber, :productName, :qty, :amt, :status = 'OrderCanceled')
           ON CONFLICT DO UPDATE SET phoneNumber = :phoneNumber, productName = :productName, qty = :qty, amt = :amt,
                                     isCanceled = excluded.isCanceled"""
DRINK = "INSERT INTO pages (orderId, progress) VALUES (:orderId, :status) ON CONFLICT DO UPDATE SET progress = :status"
PAYMENT = """INSERT INTO customers VALUES (:phoneNumber, iif(:status = 'PaymentApproved', :amt, -:amt))
             ON CONFLICT DO UPDATE SET spent = spent + excluded.spent"""
STATEMENTS = {
    "Ordered": ORDER,
    "OrderCanceled": ORDER,
    "OrderCancelReverted": ORDER,
    "Receipted": DRINK,
    "Made": DRINK,
    "PaymentApproved": PAYMENT,
    "PaymentCanceled": PAYMENT,
}


def apply(db: sqlite3.Connection, timeline: str, event: dict[str, Any]) -> None:
    statement = STATEMENTS.get(event["eventType"])
    if statement and db.execute("INSERT OR IGNORE INTO handled VALUES (?, ?)", (timeline, event["offset"])).rowcount == 1:
        with span(f"process {event['eventType']}", SpanKind.CONSUMER, event["_traceparent"]):
            db.execute(statement, event)


def consume_batch(node: str, http: requests.Session, database: Database) -> None:
    batch = http.get(f"{node}/events", params={"group": GROUP, "member": str(os.getpid()), "waitMs": "10000"}, timeout=30)
    batch.raise_for_status()
    if not batch.content:
        return
    with database.transaction() as db:
        for line in batch.content.splitlines():
            apply(db, batch.headers["Crema-Timeline"], json.loads(line))
    receipt = {"group": GROUP, "receipt": batch.headers["Crema-Receipt"]}
    http.post(f"{node}/events/acknowledgements", json=receipt, timeout=30).raise_for_status()


def consume(node: str, database: Database) -> None:
    with requests.Session() as http:
        while True:
            try:
                consume_batch(node, http, database)
            except (requests.RequestException, sqlite3.OperationalError) as error:
                logging.warning("customer center: %s; trying again", type(error).__name__)
                time.sleep(1)


def as_stored(phone_number: str) -> str:
    """The node's form of a number: national in Korea, and international elsewhere."""
    try:
        number = phonenumbers.parse(phone_number, "KR")
    except phonenumbers.NumberParseException:
        flask.abort(400, "phoneNumber: a phone number is expected.")
    form = phonenumbers.PhoneNumberFormat.NATIONAL if number.country_code == 82 else phonenumbers.PhoneNumberFormat.E164
    return re.sub(r"[^\d+]", "", phonenumbers.format_number(number, form))


def make_app(database: Database) -> flask.Flask:
    app = flask.Flask(__name__)

    def rows(sql: str, *values: object) -> list[dict[str, Any]]:
        with database.connection() as db:
            return [dict(row) for row in db.execute(sql, values)]

    def one(sql: str, value: object) -> dict[str, Any]:
        return next(iter(rows(sql, value)), None) or flask.abort(404)

    @app.get("/mypages")
    def pages() -> list[dict[str, Any]]:
        after = flask.request.args.get("after", "0")
        if not re.fullmatch(r"[0-9]{1,18}", after):
            flask.abort(400, "after: the id of an order is expected.")
        return rows(f"{PAGES} AND orderId > ? ORDER BY orderId LIMIT 1000", int(after))

    @app.get(f"/mypages/<int(max={2**63 - 1}):order_id>")
    def page(order_id: int) -> dict[str, Any]:
        return one(f"{PAGES} AND orderId = ?", order_id)

    @app.get("/mypages/search/findByPhoneNumber")
    def pages_of_customer() -> list[dict[str, Any]]:
        return rows(f"{PAGES} AND phoneNumber = ? ORDER BY orderId", as_stored(flask.request.args["phoneNumber"]))

    @app.get("/customers/<phone_number>")
    def customer(phone_number: str) -> dict[str, Any]:
        return one("SELECT * FROM customers WHERE phoneNumber = ?", as_stored(phone_number))

    return app


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", default="http://127.0.0.1:8080")
    parser.add_argument("--port", type=int, default=8091)
    parser.add_argument("--database", type=Path, default=Path("data/polyglot/customer-center.db"))
    options = parser.parse_args()
    start_tracing("customer-center")
    database = Database(options.database, SCHEMA)
    threading.Thread(target=listen(make_app(database), options.port), daemon=True).start()
    consume(options.node, database)


if __name__ == "__main__":
    main()
