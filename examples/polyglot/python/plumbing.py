"""What the Python programs share: tracing, SQLite and an HTTP server."""

import contextlib
import os
import sqlite3
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import flask
from flask.json.provider import DefaultJSONProvider
from opentelemetry import propagate, trace
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from waitress.server import create_server
from werkzeug.exceptions import HTTPException


def start_tracing(service: str) -> None:
    """Exports spans to the collector that OTEL_EXPORTER_OTLP_ENDPOINT names, as the node does."""
    provider = TracerProvider(resource=Resource.create({"service.name": service}))
    if os.environ.get("OTEL_EXPORTER_OTLP_ENDPOINT"):
        provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter(), schedule_delay_millis=500))
    trace.set_tracer_provider(provider)


def span(name: str, kind: trace.SpanKind, traceparent: str = "") -> contextlib.AbstractContextManager[trace.Span]:
    parent = propagate.extract({"traceparent": traceparent})
    return trace.get_tracer("polyglot").start_as_current_span(name, parent, kind)


class Database:
    """A SQLite file that several threads and processes may share."""

    def __init__(self, file: Path, schema: str) -> None:
        self.file = file
        with self.connection() as db:
            db.executescript(f"BEGIN IMMEDIATE; {schema} COMMIT;")

    @contextlib.contextmanager
    def connection(self) -> Iterator[sqlite3.Connection]:
        with contextlib.closing(sqlite3.connect(self.file, timeout=30, isolation_level=None)) as db:
            db.row_factory = sqlite3.Row
            yield db

    @contextlib.contextmanager
    def transaction(self) -> Iterator[sqlite3.Connection]:
        """Commits durably at the end of the block. Writers take turns, so what the block reads stays true."""
        with self.connection() as db, db:
            db.execute("BEGIN IMMEDIATE")
            yield db


def listen(app: flask.Flask, port: int) -> Callable[[], None]:
    """Opens the port, and returns the function that serves it."""
    app.config["TRUSTED_HOSTS"] = ["127.0.0.1", "localhost"]  # so that no web page can reach it under another name
    app.register_error_handler(HTTPException, lambda error: ({"detail": error.description}, error.code))
    if isinstance(app.json, DefaultJSONProvider):
        app.json.ensure_ascii = False
    try:
        return create_server(app, host="127.0.0.1", port=port).run
    except OSError as error:
        sys.exit(f"Cannot listen on port {port}: {error.strerror}")
