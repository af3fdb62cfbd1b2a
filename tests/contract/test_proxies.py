"""A node behind real proxies: configured as in docs/how-to/use-a-proxy.md, and nginx with its defaults."""

import http.server
import json
import os
import re
import shutil
import socket
import ssl
import subprocess
import threading

import pytest
import requests

import extract
from certificates import make_certificate
from crema import DEADLINE_S, REPOSITORY, await_listener, await_text, free_port, order_body, place, set_status, total, wait_until
from people import People

PAGE = REPOSITORY / "docs" / "how-to" / "use-a-proxy.md"
AS_IT_COMES = "server { listen 80; location / { proxy_pass http://127.0.0.1:8080; } }"
INSECURE = {"security.insecure": "true"}
GZIP = "gzip on; gzip_types *; gzip_min_length 1;"


def of_page(file):
    return next(block.text for block in extract.blocks(PAGE.read_text(encoding="utf-8")) if block.file == file)


class Proxy:
    """A proxy in front of a node. Only the addresses and the certificate in its configuration are changed."""

    def __init__(self, kind, text, node, directory):
        plain, secure = free_port(), free_port()
        self.certificate, key = make_certificate(directory)
        (directory / "shop.pem").write_text(self.certificate.read_text() + key.read_text())
        self.plain_base = f"http://127.0.0.1:{plain}"
        self.port, self.base = (secure, f"https://127.0.0.1:{secure}") if " ssl" in text else (plain, self.plain_base)
        for documented, here in {"127.0.0.1:8080": f"127.0.0.1:{node.port}", "/etc/ssl/private": str(directory),
                                 "listen 80": f"listen 127.0.0.1:{plain}", "bind :80": f"bind 127.0.0.1:{plain}",
                                 "listen 443": f"listen 127.0.0.1:{secure}", "bind :443": f"bind 127.0.0.1:{secure}"}.items():
            text = text.replace(documented, here)
        config = directory / f"{kind}.conf"
        config.write_text(text if kind == "haproxy" else f"""
            daemon off; master_process off; pid {directory}/nginx.pid; error_log stderr; events {{}}
            http {{
              access_log off; client_body_temp_path {directory}/body; proxy_temp_path {directory}/proxy;
              fastcgi_temp_path {directory}/f; uwsgi_temp_path {directory}/u; scgi_temp_path {directory}/s;
              {text}
            }}""")
        command = ["haproxy", "-f", config] if kind == "haproxy" else ["nginx", "-e", "stderr", "-p", directory, "-c", config]
        self.output = directory / f"{kind}.out"
        with open(self.output, "wb") as out:
            self.process = subprocess.Popen(command, stdout=out, stderr=out, env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin"})
        wait_until(self.answers, f"{kind} answers")

    def answers(self):
        assert self.process.poll() is None, self.output.read_text()
        try:
            return self.request("GET", "/").status_code < 500
        except requests.ConnectionError:
            return False

    def request(self, method, path, **options):
        return requests.request(method, self.base + path, timeout=DEADLINE_S, verify=str(self.certificate), **options)

    def connect(self):
        plain = socket.create_connection(("127.0.0.1", self.port), timeout=DEADLINE_S)
        return ssl.create_default_context(cafile=self.certificate).wrap_socket(plain, server_hostname="127.0.0.1")

    def end(self):
        self.process.kill()
        self.process.wait()


@pytest.fixture
def start_proxy(tmp_path):
    started = []

    def start(kind, text, node):
        (tmp_path / str(len(started))).mkdir()
        started.append(Proxy(kind, text, node, tmp_path / str(len(started))))
        return started[-1]

    yield start
    for proxy in started:
        proxy.end()


FILES = {"nginx": "/etc/nginx/conf.d/crema.conf", "haproxy": "/etc/haproxy/haproxy.cfg"}
as_told = pytest.mark.parametrize("kind", FILES)


@pytest.mark.parametrize("kind,text", [("nginx", AS_IT_COMES), *((kind, of_page(file)) for kind, file in FILES.items())],
                         ids=["nginx-as-it-comes", *FILES])
@pytest.mark.parametrize("accept", ["text/event-stream", "application/x-ndjson"])
def test_a_new_event_comes_through_at_once(make_node, start_proxy, kind, text, accept):
    node = make_node({**INSECURE, "http.sseHeartbeatMs": 600_000})  # so that no heartbeat flushes the event
    proxy = start_proxy(kind, text, node)
    for path in ("/events", "/orders/{}/events"):
        order_id = place(node)
        with proxy.request("GET", f"{path.format(order_id)}?follow=true&from=end", headers={"Accept": accept}, stream=True) as stream:
            assert stream.status_code == 200
            assert set_status(node, f"/orders/{order_id}", "OrderCanceled").status_code == 200
            assert next(line for line in stream.iter_lines(chunk_size=1) if b"OrderCanceled" in line)


@as_told
def test_clients_need_tls_and_sign_in_and_their_forwarding_headers_are_dropped(make_node, start_proxy, tmp_path, kind):
    people = People(tmp_path)
    node = make_node({**people.settings, "http.trustedProxies": "127.0.0.1"})
    proxy = start_proxy(kind, of_page(FILES[kind]), node)
    assert requests.get(proxy.plain_base, allow_redirects=False, timeout=DEADLINE_S).headers["Location"].startswith("https://")
    claimed = {"X-Forwarded-For": "192.0.2.1", "X-Forwarded-Proto": "http", "X-Forwarded-Host": "other.example", "X-Forwarded-Port": "81",
               "X-Forwarded-Prefix": "/other", "Forwarded": "for=192.0.2.1;host=other.example"}
    assert proxy.request("GET", "/orders", headers=claimed).status_code == 401
    audit = node.data / "logs" / "audit.log"
    await_text(audit, "/orders")
    assert "192.0.2.1" not in audit.read_text()
    placed = proxy.request("POST", "/orders", json=order_body(), headers={**claimed, "Authorization": f"Bearer {people.token('manager')}"})
    assert placed.headers["Location"] == proxy.base + "/orders/1"
    assert placed.headers["Strict-Transport-Security"] == "max-age=31536000"


@as_told
@pytest.mark.parametrize("settings,path", [({}, "/orders"), (INSECURE, "/actuator/settings")])
def test_a_node_without_sign_in_rejects_what_the_proxy_forwards(make_node, start_proxy, kind, settings, path):
    node = make_node({**settings, "http.trustedProxies": "127.0.0.1"})
    assert start_proxy(kind, of_page(FILES[kind]), node).request("GET", path, headers={"Host": "localhost"}).status_code == 403
    assert node.get(path).status_code == 200


@pytest.mark.timed
@as_told
def test_a_slow_upload_is_waited_for_by_the_proxy(make_node, start_proxy, kind):
    node = make_node({**INSECURE, "http.requestReadTimeoutMs": 200})
    proxy = start_proxy(kind, of_page(FILES[kind]), node)
    body = json.dumps(order_body()).encode()
    head = b"POST /orders HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % len(body)
    with node.connect() as direct, proxy.connect() as through:
        through.sendall(head + body[:9])
        direct.sendall(head + body[:9])
        assert direct.recv(65536).startswith(b"HTTP/1.1 408 ")  # proves that the read timeout has elapsed
        through.sendall(body[9:])
        assert through.recv(65536).startswith(b"HTTP/1.1 201 ")


def test_who_is_rejected_as_a_proxy_has_compressed_is_told_so_and_what_helps(make_node, start_proxy):
    node = make_node(INSECURE)
    path = f"/orders/{place(node)}"
    proxy = start_proxy("nginx", GZIP + AS_IT_COMES, node)
    tag = proxy.request("GET", path).headers["ETag"]
    assert tag.startswith('W/"')
    rejected = proxy.request("PATCH", path, json={"status": "OrderCanceled"}, headers={"If-Match": tag})
    assert rejected.status_code == 412 and "has not changed" in rejected.json()["detail"]
    version = rejected.json()["detail"].rsplit(" ", 1)[1].rstrip(".")
    assert proxy.request("PATCH", path, json={"status": "OrderCanceled"}, headers={"If-Match": version}).status_code == 200
    # The documented nginx configuration preserves ETags.
    proxy = start_proxy("nginx", GZIP + of_page(FILES["nginx"]), node)
    tag = proxy.request("GET", path).headers["ETag"]
    assert proxy.request("GET", path, headers={"If-Match": tag}).status_code == 200


def test_the_clusters_balancer_retries_a_keyed_write_whose_body_follows_its_headers():
    bodies = []

    class DiesOnce(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):
            self.send_response(204)
            self.end_headers()

        def do_POST(self):
            bodies.append(self.rfile.read(2))
            self.close_connection = True
            if len(bodies) > 1:
                self.do_GET()

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), DiesOnce) as nodes, socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=nodes.serve_forever, daemon=True).start()
        addresses = {"CREMA_LISTEN": f"fd@{listener.fileno()}", **{f"CREMA_N{n}": f"127.0.0.1:{nodes.server_port}" for n in (1, 2, 3)}}
        balancer = subprocess.Popen(["haproxy", "-f", REPOSITORY / "deploy" / "haproxy.cfg"], pass_fds=[listener.fileno()],
                                    env={"PATH": os.environ["PATH"] + ":/usr/sbin", **addresses})
        try:
            with socket.create_connection(listener.getsockname(), DEADLINE_S) as client:
                client.sendall(b"POST /orders HTTP/1.1\r\nHost: x\r\nIdempotency-Key: k\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n")
                assert client.recv(1000).startswith(b"HTTP/1.1 100")
                client.sendall(b"{}")
                assert client.recv(1000).startswith(b"HTTP/1.1 204")
        finally:
            balancer.kill()
            balancer.wait()
            nodes.shutdown()
    assert bodies == [b"{}", b"{}"]


@pytest.mark.skipif(not shutil.which("micromamba"), reason="tests/tools/install-caddy.sh needs micromamba")
@pytest.mark.parametrize("buffers, status, outcome", [(True, 201, None), (False, 400, "unknown")], ids=["as-told", "without-buffers"])
def test_caddy_retries_a_chunked_order_whose_response_was_lost(make_node, tmp_path, buffers, status, outcome):
    subprocess.run([REPOSITORY / "tests" / "tools" / "install-caddy.sh"], check=True)
    node = make_node(INSECURE)
    attempts = []

    class LosesFirstResponse(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            while "Transfer-Encoding" in self.headers and (chunk := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]):
                body += chunk
            attempts.append(node.post("/orders", data=body, headers={name: self.headers[name] for name in ("Content-Type", "Idempotency-Key")}))
            if len(attempts) > 1:
                self.send_response(attempts[-1].status_code)
                self.end_headers()
                self.wfile.write(attempts[-1].content)

    port = free_port()
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), LosesFirstResponse) as between:
        threading.Thread(target=between.serve_forever, daemon=True).start()
        text = of_page("/etc/caddy/Caddyfile").replace("shop.example", f"http://127.0.0.1:{port}").replace(":8080", f":{between.server_port}")
        (tmp_path / "Caddyfile").write_text("{\nadmin off\n}\n" + (text if buffers else re.sub("request_buffers.*", "", text)))
        caddy = subprocess.Popen([REPOSITORY / "build" / "caddy" / "bin" / "caddy", "run"], cwd=tmp_path, env={"HOME": str(tmp_path)})

        try:
            await_listener(port)
            answer = requests.post(f"http://127.0.0.1:{port}/orders", data=iter([json.dumps(order_body()).encode()]), timeout=DEADLINE_S,
                                   headers={"Content-Type": "application/json", "Idempotency-Key": "k"})
        finally:
            caddy.kill()
            caddy.wait()
            between.shutdown()
    assert (answer.status_code, answer.json().get("outcome")) == (status, outcome)
    assert (len(attempts), total(node, "orders")) == (2, 1)
