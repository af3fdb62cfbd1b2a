#!/usr/bin/env bash
# libcurl (as the Python package pycurl 7.49.1 has it) sends a POST a second time, by itself, if it had used the connection before and that
# ends without an answer. The caller sees only the second try: a success although the server got two requests, or "could not connect"
# (error 7) although it got one. With CURLOPT_FRESH_CONNECT, the server gets one request, and the caller sees an empty reply (error 52).
#
# Needs Python 3 with venv. Exits with 1 when this has changed. Seen on 2026-12-26 with Python 3.11:
seen='libcurl 8.24.0
the server goes on: status 204, received 2
the server stops: error 7, received 1
a fresh connection: error 52, received 1'
set -euo pipefail

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
python3 -m venv "$directory/python"
"$directory/python/bin/pip" -q --disable-pip-version-check install --only-binary :all: pycurl==7.49.1

now=$("$directory/python/bin/python" - <<'END'
import http.server
import socket
import threading

import pycurl


def post_twice(server_stops, fresh):
    """The server answers a first order. It takes the second one, and closes the connection without an answer."""
    bodies = []

    class Shop(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            bodies.append(self.rfile.read(int(self.headers["Content-Length"])))
            if len(bodies) != 2:
                self.send_response_only(204)
                return self.end_headers()
            if server_stops:
                server.shutdown()
                server.socket.shutdown(socket.SHUT_RDWR)
            self.close_connection = True

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Shop)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    client = pycurl.Curl()
    client.setopt(pycurl.URL, f"http://127.0.0.1:{server.server_port}/orders")
    client.setopt(pycurl.PROXY, "")
    client.setopt(pycurl.FRESH_CONNECT, fresh)
    try:
        for body in ("first", "second"):
            client.setopt(pycurl.POSTFIELDS, body)
            client.perform()
        outcome = f"status {client.getinfo(pycurl.RESPONSE_CODE)}"
    except pycurl.error as error:
        outcome = f"error {error.args[0]}"
    return f"{outcome}, received {bodies.count(b'second')}"


print("libcurl", pycurl.version_info()[1])
print("the server goes on:", post_twice(server_stops=False, fresh=False))
print("the server stops:", post_twice(server_stops=True, fresh=False))
print("a fresh connection:", post_twice(server_stops=False, fresh=True))
END
)
echo "$now"
[[ $now == "$seen" ]]
