"""The HTTP API with TLS: client authentication, protocols, and the response to plain HTTP."""

import errno
import os
import resource
import signal
import socket
import ssl
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import requests

from crema import DEADLINE_S, await_log, await_metric, order_body, run, wait_until


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    """The directory of a CA, with one server certificate and one client certificate."""
    directory = tmp_path_factory.mktemp("certificates")
    assert run("certs", directory, "localhost", "barista").returncode == 0
    return directory


def door(certificates, **more):
    return {"http.certificateFile": certificates / "localhost.pem", "http.keyFile": certificates / "localhost-key.pem", **more}


class Secure:
    """A client that trusts the CA, and presents a certificate if it has one."""

    def __init__(self, node, certificates, client=None):
        self.base = f"https://localhost:{node.port}"
        self.session = requests.Session()
        self.session.trust_env = False  # a CA bundle in the environment would take precedence
        self.session.verify = str(certificates / "authority.pem")
        if client:
            self.session.cert = (str(certificates / f"{client}.pem"), str(certificates / f"{client}-key.pem"))

    def request(self, method, path, **options):
        return self.session.request(method, self.base + path, timeout=DEADLINE_S, **options)

    def get(self, path):
        return self.request("GET", path)

    def is_ready(self):
        try:
            return self.request("GET", "/actuator/health/readiness").status_code == 200
        except requests.ConnectionError:
            return False


@pytest.fixture
def serve(make_node, certificates):
    def start(client=None, **settings):
        node = make_node(door(certificates, **settings), started=False).launch()
        caller = Secure(node, certificates, client)
        wait_until(caller.is_ready, "readiness")
        return node, caller
    return start


def handshake(node, certificates, **options):
    """Connects with the given TLS options."""
    context = ssl.create_default_context(cafile=certificates / "authority.pem")
    for name, value in options.items():
        if name == "alpn":
            context.set_alpn_protocols(value)
        elif name == "ciphers":
            context.set_ciphers(value)
        else:
            setattr(context, name, value)
    return context.wrap_socket(node.connect(), server_hostname="localhost")


def test_orders_go_over_tls_and_links_lead_there(serve):
    _, caller = serve(**{"security.allowedHosts": "shop.example"})
    for _ in range(3):  # on one connection
        placed = caller.request("POST", "/orders", json=order_body())
        assert placed.status_code == 201 and placed.headers["Location"].startswith(caller.base)
        assert "Strict-Transport-Security" not in placed.headers  # for localhost
    assert caller.request("GET", "/", headers={"Host": "shop.example"}).headers["Strict-Transport-Security"] == "max-age=31536000"
    page = caller.request("GET", "/orders?size=1000").json()
    assert len(page["_embedded"]["orders"]) == 3


def test_who_comes_by_http_is_sent_to_https(serve, certificates):
    node, caller = serve()
    answer = requests.post(f"http://localhost:{node.port}/orders?x=1", json=order_body(), allow_redirects=False, timeout=DEADLINE_S)
    assert answer.status_code == 308 and answer.headers["Location"] == caller.base + "/orders?x=1"
    followed = requests.post(f"http://localhost:{node.port}/orders", json=order_body(), verify=str(certificates / "authority.pem"),
                             timeout=DEADLINE_S)
    assert followed.status_code == 201


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion")  # the test requests old versions on purpose
def test_only_modern_tls_is_spoken(serve, certificates):
    node, _ = serve()
    with handshake(node, certificates) as newest:
        assert newest.version() == "TLSv1.3"
    with handshake(node, certificates, maximum_version=ssl.TLSVersion.TLSv1_2, alpn=["h2", "http/1.1"]) as older:
        assert older.version() == "TLSv1.2" and older.selected_alpn_protocol() == "http/1.1"
        assert older.cipher()[0].startswith("ECDHE")
    for rejected in ({"minimum_version": ssl.TLSVersion.TLSv1_1, "maximum_version": ssl.TLSVersion.TLSv1_1, "ciphers": "ALL:@SECLEVEL=0"},
                    {"maximum_version": ssl.TLSVersion.TLSv1_2, "ciphers": "AES128-SHA:@SECLEVEL=0"}, {"alpn": ["h2"]}):
        with pytest.raises((ssl.SSLError, ConnectionResetError)):
            handshake(node, certificates, **rejected)


def test_a_client_may_have_to_show_a_certificate(serve, certificates):
    node, barista = serve("barista", **{"http.clientAuthorityFile": certificates / "authority.pem"})
    assert barista.request("GET", "/orders").status_code == 200
    with pytest.raises(requests.ConnectionError):
        Secure(node, certificates).request("GET", "/orders")


def test_a_certificate_tells_who_a_machine_is(serve, certificates, tmp_path):
    machines = tmp_path / "machines.json"
    assert run("key", machines, "counter", "--role", "barista", "--certificate", "barista").stdout == ""
    settings = {"http.clientAuthorityFile": certificates / "authority.pem", "security.machinesFile": machines}
    node, barista = serve("barista", **settings)
    assert barista.request("GET", "/drinks").status_code == 200
    assert barista.request("GET", "/actuator/prometheus").status_code == 403
    # A gateway's certificate does not identify the users whose requests it forwards.
    assert barista.request("GET", "/drinks", headers={"X-Forwarded-For": "10.0.0.1"}).status_code == 401
    assert Secure(node, certificates, "localhost").request("GET", "/drinks").status_code == 401


def test_who_asks_for_it_gets_what_the_authority_says_of_the_certificate(serve, certificates, tmp_path):
    def openssl(*command, **options):
        return subprocess.run(["openssl", *map(str, command)], capture_output=True, text=True, timeout=DEADLINE_S, **options)
    authority, answer = certificates / "authority.pem", tmp_path / "answer.der"
    serial = openssl("x509", "-in", certificates / "localhost.pem", "-noout", "-serial").stdout.strip().removeprefix("serial=")
    (tmp_path / "index.txt").write_text(f"V\t391231235959Z\t\t{serial}\tunknown\t/CN=localhost\n")
    openssl("ocsp", "-issuer", authority, "-cert", certificates / "localhost.pem", "-reqout", tmp_path / "asked.der")
    openssl("ocsp", "-index", tmp_path / "index.txt", "-CA", authority, "-rsigner", authority, "-rkey", certificates / "authority-key.pem",
            "-reqin", tmp_path / "asked.der", "-respout", answer, "-ndays", "7")
    node, _ = serve(**{"http.ocspFile": answer})
    said = openssl("s_client", "-connect", f"127.0.0.1:{node.port}", "-status", input="").stdout
    assert "OCSP Response Status: successful" in said and "Cert Status: good" in said


@pytest.mark.timed
def test_a_greeting_that_does_not_come_to_its_end_is_not_waited_for(serve):
    node, caller = serve(**{"http.requestReadTimeoutMs": 300})
    for begun in (b"", b"\x16\x03\x01\x02\x00"):
        with node.connect() as slow:
            slow.sendall(begun)
            assert slow.recv(1) == b""
    assert caller.request("GET", "/orders").status_code == 200


@pytest.mark.timed
def test_slow_greetings_keep_nobody_else_waiting(serve, certificates):
    """Two hundred clients send their handshakes byte by byte. Their timeouts run concurrently."""
    node, caller = serve(**{"http.requestReadTimeoutMs": 1000})
    hello, begun = client_hello(certificates), time.monotonic()
    slow = [node.connect() for _ in range(200)]
    at = 0

    def all_are_dropped():
        nonlocal at
        for s in list(slow):
            try:
                s.sendall(hello[at:at + 1])
            except OSError:  # the node has closed the connection
                slow.remove(s)
        at += 1
        assert at < len(hello) and time.monotonic() - begun < 20, f"{len(slow)} still greet"
        assert caller.request("GET", "/orders").status_code == 200
        return not slow

    wait_until(all_are_dropped, "the end of all greetings")  # polling sends the bytes too slowly for the timeout
    assert time.monotonic() - begun > 0.9


def client_hello(certificates):
    """The bytes of a TLS ClientHello."""
    sent = ssl.MemoryBIO()
    client = ssl.create_default_context(cafile=certificates / "authority.pem").wrap_bio(ssl.MemoryBIO(), sent, server_hostname="localhost")
    with pytest.raises(ssl.SSLWantReadError):
        client.do_handshake()
    return sent.read()


def broken(hello, rng):
    """A randomly corrupted ClientHello, or noise that starts like one."""
    kind = rng.randrange(4)
    if kind == 0:
        return hello[:3] + rng.randbytes(rng.randrange(1, 2000))
    if kind == 1:
        return hello[:rng.randrange(1, len(hello))]
    changed = bytearray(hello)
    for _ in range(rng.choice((1, 2, 50))):
        changed[rng.randrange(1 if kind == 2 else 9, len(changed))] = rng.randrange(256)
    return bytes(changed) + (rng.randbytes(rng.randrange(3000)) if rng.random() < 0.3 else b"")


def test_a_thousand_broken_greetings_do_no_harm(serve, certificates, rng):
    node, caller = serve()
    hello = client_hello(certificates)
    for _ in range(1000):
        with node.connect() as client:
            try:
                client.sendall(broken(hello, rng))
                client.shutdown(socket.SHUT_WR)
                while client.recv(4096):  # until EOF: the node does not wait for a client that has finished sending
                    pass
            except OSError as error:  # after a reset, shutdown() fails with ENOTCONN
                assert isinstance(error, ConnectionError) or error.errno == errno.ENOTCONN, error
    assert caller.request("GET", "/orders").status_code == 200
    assert "an I/O handler of the HTTP server failed" not in (node.data / "logs" / "crema.log").read_text()
    await_metric(caller, "crema_http_connections 1\n")


def test_ten_thousand_idle_connections_stay_open_and_a_new_one_is_served(serve, certificates):
    count = 10_000
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    assert hard == resource.RLIM_INFINITY or hard > count + 200, f"this needs {count + 200} descriptors; the limit is {hard}"
    resource.setrlimit(resource.RLIMIT_NOFILE, (count + 200, hard))
    node, caller = serve(**{"http.connectionsMax": count + 50, "http.requestReadTimeoutMs": 600_000, "http.keepAliveIdleMs": 600_000})
    context = ssl.create_default_context(cafile=certificates / "authority.pem")
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # session resumption is very cheap in this version
    known = None

    def connect(_):
        return context.wrap_socket(node.connect(), server_hostname="localhost", session=known)
    idle = [connect(None)]
    known = idle[0].session
    try:
        with ThreadPoolExecutor(8) as many:
            idle.extend(many.map(connect, range(count - 1)))
        idle.append(connect(None))
        for client in reversed(idle[::1000]):  # the newest first
            client.sendall(b"GET /orders?size=1 HTTP/1.1\r\nHost: localhost\r\n\r\n")
            assert client.recv(4096).startswith(b"HTTP/1.1 200 ")
    finally:
        for s in idle:
            s.close()
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    assert caller.request("GET", "/orders").status_code == 200


def test_the_beginning_of_a_record_keeps_no_connection_open(serve, certificates):
    node, _ = serve(**{"http.keepAliveIdleMs": 200})
    with handshake(node, certificates) as client, socket.socket(fileno=os.dup(client.fileno())) as below:
        below.sendall(b"\x17\x03\x03")
        below.settimeout(DEADLINE_S)
        while below.recv(4096):
            pass


def test_a_rejection_is_read_though_the_client_is_still_sending(serve, certificates):
    node, _ = serve()
    with handshake(node, certificates) as client:
        client.sendall(b"POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9000000\r\n\r\n")
        try:
            for _ in range(100):
                client.sendall(b" " * 16384)
        except OSError:
            pass  # the node has closed the connection; its response was received
        assert client.recv(100).startswith(b"HTTP/1.1 413 ")


def test_a_stream_ends_with_its_reader_and_with_the_node(serve, certificates):
    node, caller = serve()

    reader = handshake(node, certificates)
    reader.sendall(b"GET /events?follow=true HTTP/1.1\r\nHost: localhost\r\n\r\n")
    await_metric(caller, "crema_http_event_streams 1\n")
    reader.close()
    await_metric(caller, "crema_http_event_streams 0\n")
    with caller.request("GET", "/events?follow=true", stream=True) as last:
        node.stop()
        assert last.content == b""


def test_a_new_certificate_holds_without_a_restart(serve, certificates, tmp_path):
    own = tmp_path / "own"
    own.mkdir()
    for name in ("localhost.pem", "localhost-key.pem"):
        (own / name).write_bytes((certificates / name).read_bytes())
    node, caller = serve(**{key: own / value.name for key, value in door(certificates).items()})
    assert run("certs", own, "localhost").returncode == 0  # signed by another CA

    def shown(directory):
        try:
            return handshake(node, directory).close() is None
        except ssl.SSLError:
            return False

    assert not shown(own)
    node.reload(lambda: shown(own))
    assert caller.request("GET", "/orders").status_code == 200  # on its existing connection
    (own / "localhost-key.pem").write_text("nothing")
    node.process.send_signal(signal.SIGHUP)
    await_log(node, "http.keyFile names")
    assert shown(own)


def test_a_certificate_without_its_key_is_rejected_at_the_start(certificates, tmp_path):
    told = run("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--set", f"http.certificateFile={certificates}/localhost.pem")
    assert told.returncode != 0 and "http.keyFile is not set" in told.stderr
    told = run("serve", "--data", tmp_path / "data", "--listen", "127.0.0.1:0", "--set", f"http.keyFile={certificates}/localhost-key.pem")
    assert told.returncode != 0 and "http.certificateFile is not" in told.stderr


def test_development_certificates_pass_a_strict_check(certificates):
    """Python checks this strictly from 3.13 on."""
    done = subprocess.run(["openssl", "verify", "-x509_strict", "-CAfile", "authority.pem", "localhost.pem"], cwd=certificates, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def test_a_certificate_that_expires_soon_is_reported_until_it_is_replaced(serve, certificates, tmp_path):
    def issue(days):
        subprocess.run(["openssl", "req", "-new", "-key", "localhost-key.pem", "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost",
                        "-CA", "authority.pem", "-CAkey", "authority-key.pem",
                        "-days", str(days), "-out", tmp_path / "short.pem"], cwd=certificates, check=True, capture_output=True)

    def components():
        return caller.request("GET", "/actuator/health", headers=node.as_manager).json()["components"]
    issue(21)
    node, caller = serve(**{"http.certificateFile": tmp_path / "short.pem"})
    assert "http.certificateFile expires within 21 days" in components()["certificates"]["problems"][0]
    assert 'crema_certificate_expiry_timestamp_seconds{source="http.certificateFile"}' in caller.request("GET", "/actuator/prometheus").text
    issue(22)
    node.reload(lambda: "certificates" not in components())
