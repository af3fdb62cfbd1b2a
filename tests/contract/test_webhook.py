"""Notifications by webhook: to a TLS receiver with a self-signed certificate, and to a receiver that rejects some of them."""

import base64
import hashlib
import hmac
import http.server
import json
import signal
import ssl
import threading
import time

import pytest

from certificates import make_certificate
from crema import DEADLINE_S, await_log, barrier, order_body, place, run, wait_until


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    return make_certificate(tmp_path_factory.mktemp("certificate"))


@pytest.fixture
def receiver(certificate):
    """Accepts all POSTs, and records them in order in `taken`."""
    taken = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            taken.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    class Server(http.server.ThreadingHTTPServer):
        def handle_error(self, *_):  # a client that distrusts the certificate is expected
            pass

    server = Server(("127.0.0.1", 0), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*certificate)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.taken, server.url = taken, f"https://127.0.0.1:{server.server_port}/hook"
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield server
    server.shutdown()
    server.server_close()


@pytest.fixture
def hook():
    """A receiver without TLS. `answer(to)` gives the status for each post; `posts` is (headers, body, status), in order."""
    posts = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            sent = self.rfile.read(int(self.headers["Content-Length"]))
            server.sent.append((dict(self.headers), sent))
            body = json.loads(sent)
            status = server.answer(body["to"])
            posts.append((dict(self.headers), body, status))
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.sent = []
    server.posts, server.answer, server.url = posts, lambda _: 204, f"http://127.0.0.1:{server.server_port}/hook"
    server.told = lambda: {body["to"] for _, body, status in list(posts) if status == 204}
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield server
    server.shutdown()
    server.server_close()


def to(receiver, **more):
    return {"notify.adapter": "webhook", "notify.webhookUrl": receiver.url, "notify.retryMinMs": 20, "notify.retryMaxMs": 100, **more}


def test_a_receiver_that_is_not_trusted_gets_nothing_until_its_certificate_is_named(make_node, receiver, certificate):
    node = make_node(to(receiver))
    place(node, "01044445555")
    await_log(node, "certificate verify failed: self-signed certificate", 2)
    assert receiver.taken == []
    node.settings["notify.webhookCaFile"] = certificate[0]
    node.restart()
    barrier(node)
    assert receiver.taken[0]["to"] == "01044445555"


def test_sighup_reads_the_certificates_again(make_node, receiver, certificate, tmp_path):
    file, somebodys = tmp_path / "ca.pem", make_certificate(tmp_path)[0]
    file.write_bytes(somebodys.read_bytes())
    node = make_node(to(receiver, **{"notify.webhookCaFile": file}))
    place(node, "01044445555")
    await_log(node, "certificate verify failed")
    file.write_bytes(certificate[0].read_bytes())
    node.process.send_signal(signal.SIGHUP)
    barrier(node)
    assert receiver.taken
    file.write_text("")
    node.process.send_signal(signal.SIGHUP)
    complaint = f"notify.webhookCaFile names {file}, which does not hold CA certificates in PEM: "
    line = await_log(node, complaint)[0]
    assert json.loads(line)["level"] == "error" and "send SIGHUP again" in line
    place(node, "01044446666")
    barrier(node)
    assert "01044446666" in [n["to"] for n in receiver.taken]


@pytest.mark.parametrize("url,ca_file", [("notify.webhookUrl", "notify.webhookCaFile"), ("trace.otlp.url", "trace.otlp.caFile")])
def test_a_ca_file_that_cannot_be_used_stops_the_start(tmp_path, url, ca_file):
    empty = tmp_path / "empty.pem"
    empty.touch()
    for file in (empty, tmp_path / "nowhere.pem"):
        ended = run("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--set", "notify.adapter=webhook",
                    "--set", "notify.webhookUrl=https://receiver.example/hook", "--set", f"{url}=https://receiver.example/x",
                    "--set", f"{ca_file}={file}")
        assert ended.returncode == 1
        assert ended.stderr.startswith(f"crema: {ca_file} names {file}, which does not hold CA certificates in PEM: "), ended.stderr
        assert ended.stderr.count("\n") == 1


@pytest.mark.parametrize("status", [422, 503])
def test_receivers_that_take_nothing_hold_nobody_else_up(make_node, hook, status):
    bad = [f"0100000{i:04}" for i in range(20)]
    hook.answer = lambda receiver: status if receiver in bad else 204
    node = make_node(to(hook, **{"notify.retryMinMs": 1000, "notify.retryMaxMs": 60000}))
    for phone in bad:
        place(node, phone)
    place(node, "01044445555")
    wait_until(lambda: "01044445555" in hook.told(), "the notification of who can be told")
    if status == 422:
        barrier(node)
        letters = [d for d in node.get("/actuator/deadletters").json() if d["message"] == "notification"]
        assert letters[0]["error"] == "the webhook answered 422"
        assert len([1 for _, body, _ in list(hook.posts) if body["to"] == bad[0]]) == 1
    else:
        assert node.get("/actuator/health").json()["components"]["notifications"]["failingReceivers"] > 0


def test_a_dead_notification_is_replayed_under_its_id(make_node, hook):
    hook.answer = lambda _: 422
    node = make_node(to(hook))
    place(node, "01044445555")
    barrier(node)
    [letter] = node.get("/actuator/deadletters").json()
    hook.answer = lambda _: 204
    assert node.post(f"/actuator/deadletters/replay?id={letter['id']}", json={}).json()["done"] == 1
    barrier(node)
    assert hook.told() == {"01044445555"}
    ids = [body["id"] for _, body, _ in hook.posts]
    assert len(ids) == 2 and len(set(ids)) == 1
    assert ids[0].startswith("cafeteria-")
    assert {headers["Idempotency-Key"] for headers, _, _ in hook.posts} == set(ids)


def test_the_trace_goes_along_with_what_is_posted(make_node, hook):
    trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    node = make_node(to(hook))
    place(node, "01044445555", headers={"traceparent": f"00-{trace}-00f067aa0ba902b7-01", "tracestate": "vendor=1, other=2"})
    barrier(node)
    headers = {name.lower(): value for name, value in hook.posts[0][0].items()}
    assert headers["traceparent"].split("-")[1] == trace and headers["traceparent"].split("-")[2] != "00f067aa0ba902b7"
    assert headers["tracestate"] == "vendor=1,other=2"


def test_what_the_log_adapter_delivered_outlives_a_kill(make_node):
    node = make_node({})
    phones = {f"0105555{i:04}" for i in range(12)}
    for phone in sorted(phones):
        place(node, phone)
    node.kill9()
    node.start()
    log = node.data / "logs" / "crema.log"

    def told():
        lines = [json.loads(line) for line in log.read_text().split("\n")[:-1]]  # the last may be half written
        return {line["message"].split()[1] for line in lines if "notificationId" in line}

    barrier(node)
    assert phones <= told()


def test_a_log_that_cannot_be_written_holds_notifications_back(tmp_path, make_node):
    node = make_node({"notify.retryMinMs": 20, "notify.retryMaxMs": 50})
    node.stop()
    log = node.data / "logs" / "crema.log"
    log.unlink()
    log.symlink_to("/dev/full")
    node.start()
    place(node, "01044445555")
    wait_until(lambda: node.get("/actuator/health").json()["components"]["notifications"]["failingReceivers"] == 1, "a failing receiver")
    node.stop()
    log.unlink()
    node.start()
    barrier(node)
    assert "01044445555" in log.read_text()


def test_each_post_is_signed_with_each_key(make_node, hook, tmp_path):
    """Verifies the signature as a Standard Webhooks receiver does."""
    keys = [bytes([n]) * 32 for n in (1, 2)]
    file = tmp_path / "webhook.key"
    file.write_text(",".join("whsec_" + base64.b64encode(key).decode() for key in keys) + "\n")
    node = make_node(to(hook, **{"notify.webhookSecretFile": file}))
    place(node, "01044445555")
    barrier(node)
    headers, sent = hook.sent[0]
    headers = {name.lower(): value for name, value in headers.items()}
    assert headers["webhook-id"] == json.loads(sent)["id"]
    assert abs(int(headers["webhook-timestamp"]) - time.time()) < 2 * DEADLINE_S
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + sent
    assert headers["webhook-signature"].split() == ["v1," + base64.b64encode(hmac.digest(key, signed, hashlib.sha256)).decode() for key in keys]


def test_a_key_that_is_none_stops_the_start(tmp_path):
    rejected = run("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--set", "notify.adapter=webhook", "--set",
                  "notify.webhookUrl=http://127.0.0.1:1/", "--set", "notify.webhookSecret=secret")
    assert rejected.returncode != 0 and "notify.webhookSecret: a key is whsec_" in rejected.stderr and "openssl rand" in rejected.stderr


@pytest.mark.parametrize("system, path, body, told", [
    ("cafeteria", "/orders", order_body(),
     {"to": "01012345678", "text": "Your Order is Ordered", "language": "en", "data": {"orderId": 1, "status": "Ordered"}}),
    ("hotel", "/books", {"roomId": 1, "price": 1, "startDate": 20210505, "endDate": 20210508, "guestId": 3},
     {"to": "guest 3", "data": {"bookingId": 1, "status": "PayApproved"}}),
])
def test_programs_get_id_and_status_beside_the_text(make_node, hook, system, path, body, told):
    node = make_node(to(hook), system=system)
    assert node.post(path, json=body).ok
    barrier(node)
    assert any(told.items() <= posted.items() for _, posted, _ in list(hook.posts))
