#!/usr/bin/env python3
"""A payment gateway for trying the example: gateway.py [PORT]. It declines the addresses that begin with "declined". No money moves."""

import http.server
import json
import sys


class Gateway(http.server.BaseHTTPRequestHandler):
    results = {}  # by idempotency key

    def do_POST(self):
        charge = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        result = {**charge, "paid": not charge["email"].startswith("declined")}
        self.answer(self.payment(charge["token"]) or self.results.setdefault(self.headers["Idempotency-Key"], result))

    def do_GET(self):
        self.answer(self.payment(self.path.removeprefix("/invoices/")) or {"paid": False})

    def payment(self, token):
        return next((r for r in list(self.results.values()) if r["paid"] and r["token"] == token), None)

    def answer(self, result):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(result).encode())


if __name__ == "__main__":
    http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 8090), Gateway).serve_forever()
