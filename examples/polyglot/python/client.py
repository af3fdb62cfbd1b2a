"""Calls the gRPC front door. gRPC generates the stubs from cafeteria.proto when the program starts."""

import argparse
import contextlib
import json
import sys
from pathlib import Path
from typing import Any

import grpc
from opentelemetry import propagate
from opentelemetry.trace import SpanKind
from plumbing import span, start_tracing


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--target", default="unix:data/polyglot/node/grpc.sock")
    parser.add_argument("--timeout", type=float, help="the deadline, in seconds")
    parser.add_argument("--key", help="an idempotency key")
    calls = parser.add_subparsers(dest="call", required=True)
    place = calls.add_parser("place")
    for name, kind in (("phone_number", str), ("product_name", str), ("qty", int), ("amt", int)):
        place.add_argument(name, type=kind)
    for name in ("cancel", "get", "watch"):
        calls.add_parser(name).add_argument("id", type=int)
    options = parser.parse_args()
    if options.key and not (options.key.isascii() and options.key.isprintable()):
        parser.error("--key: printable ASCII characters are expected")
    return options


def call(options: argparse.Namespace) -> None:
    sys.path.append(str(Path(__file__).resolve().parent.parent))
    generated: Any = grpc.protos_and_services("cafeteria.proto")
    messages, services = generated
    kind = messages.PlaceRequest if options.call == "place" else messages.OrderId
    request = kind(**{field.name: getattr(options, field.name) for field in kind.DESCRIPTOR.fields})
    method = options.call.capitalize()
    with grpc.insecure_channel(options.target) as channel, span(f"cafeteria.v1.Orders/{method}", SpanKind.CLIENT):
        metadata = {"idempotency-key": options.key} if options.key else {}
        propagate.inject(metadata)
        response = getattr(services.OrdersStub(channel), method)(request, timeout=options.timeout, metadata=list(metadata.items()))
        for order in response if options.call == "watch" else [response]:
            print(json.dumps({field.name: getattr(order, field.name) for field in order.DESCRIPTOR.fields}, ensure_ascii=False), flush=True)


def main() -> None:
    start_tracing("grpc-client")
    try:
        with contextlib.suppress(KeyboardInterrupt):
            call(read_options())
    except grpc.RpcError as error:
        sys.exit(f"{error.code().name}: {error.details()}")
    except ValueError as error:  # a number that does not fit its field
        sys.exit(str(error))


if __name__ == "__main__":
    main()
