"""Requests that no HTTP library would send: slow, truncated, pipelined, oversized, garbage. The node answers or drops them within its
limits, and keeps running."""

import json
import re
import socket

import pytest

from crema import await_metric, barrier, order_body, place, total

BODY = json.dumps(order_body()).encode()
POST = b"POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: " + str(len(BODY)).encode() + b"\r\n\r\n" + BODY
GET = b"GET /orders?size=1 HTTP/1.1\r\nHost: localhost\r\n\r\n"


@pytest.fixture
def quick(make_node):
    """A node with short timeouts, for timed tests."""
    node = make_node({"http.requestReadTimeoutMs": 500, "http.keepAliveIdleMs": 700})
    node.session.headers["Connection"] = "close"  # otherwise the idle timeout may race with a test's next request
    return node


def read_to_end(connection):
    got = b""
    try:
        while piece := connection.recv(65536):
            got += piece
    except ConnectionResetError:
        pass
    return got


def read_answer(file):
    """Reads one response from a keep-alive connection: (status, headers, body)."""
    status = int(file.readline().split()[1])
    headers = {}
    while (line := file.readline()) not in (b"\r\n", b""):
        name, _, text = line.decode().partition(":")
        headers[name.lower()] = text.strip()
    return status, headers, file.read(int(headers.get("content-length", 0)))


def statuses(data):
    return [int(s) for s in re.findall(rb"HTTP/1\.1 (\d{3}) ", data)]


def not_requests(node):
    return float(re.search(r"^crema_http_bad_requests_total (\S+)$", node.get("/actuator/prometheus").text, re.M)[1])


@pytest.mark.timed
def test_a_slow_loris_is_dropped_in_time_and_counted(quick):
    with quick.connect() as s:
        s.sendall(b"POST /orders HTTP/1.1\r\nHost: localhost\r\nX-Slow: ")
        got = read_to_end(s)
    assert got == b"" or statuses(got) == [408]
    await_metric(quick, 'crema_http_timeouts_total{what="read"} 1\n')


@pytest.mark.timed
def test_a_body_that_never_comes_is_dropped_in_time(quick):
    with quick.connect() as s:
        s.sendall(POST[:-10])
        got = read_to_end(s)
    assert got == b"" or statuses(got) == [408]
    assert total(quick, "orders") == 0


def test_many_slow_clients_hold_up_nobody(make_node):
    node = make_node({"http.requestReadTimeoutMs": 600_000})
    slow = [node.connect() for _ in range(200)]
    for s in slow:
        s.sendall(b"GET / HTTP/1.1\r\nHo")
    assert node.get("/orders").status_code == 200
    for s in slow:  # each was still connected
        with s:
            s.sendall(b"st: localhost\r\nConnection: close\r\n\r\n")
            assert statuses(read_to_end(s)) == [200]


@pytest.mark.timed
def test_an_idle_connection_is_closed(quick):
    with quick.connect() as s:
        assert read_to_end(s) == b""
    with quick.connect() as s:
        s.sendall(GET)
        assert statuses(read_to_end(s)) == [200]


def test_a_client_that_goes_away_harms_nobody(make_node):
    node = make_node()
    for _ in range(50):
        s = node.connect()
        s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        s.sendall(POST)
        s.close()
    place(node)


def test_a_pipelined_get_sees_the_order_before_it(make_node):
    node = make_node()
    with node.connect() as s:
        file = s.makefile("rb")
        s.sendall(POST + b"GET /orders/1 HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert read_answer(file)[0] == 201
        assert read_answer(file)[0] == 200


def test_two_hundred_pipelined_requests(node):
    with node.connect() as s:
        file = s.makefile("rb")
        s.sendall(GET * 200)
        assert [read_answer(file)[0] for _ in range(200)] == [200] * 200


def test_keep_alive_and_close(node):
    with node.connect() as s:
        file = s.makefile("rb")
        for _ in range(3):
            s.sendall(GET)
            status, headers, _ = read_answer(file)
            assert status == 200 and headers.get("connection", "keep-alive").lower() != "close"
        s.sendall(GET.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n"))
        _, headers, _ = read_answer(file)
        assert headers["connection"].lower() == "close"
        assert file.read() == b""


def test_a_declared_length_over_the_limit_is_rejected_before_the_body(node):
    with node.connect() as s:
        s.sendall(b"POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 9999999999\r\n\r\n")
        assert statuses(read_to_end(s)) == [413]


@pytest.mark.parametrize("garbage", [
    b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + b"\x00" * 200,  # a TLS hello
    b"\x00" * 1000, b"\r\n\r\n\r\n\r\n", b"GET\r\n\r\n", b"GET / HTTP/9.9\r\n\r\n", b"HELO there\r\n\r\n", b"GET / HTTP/1.1\r\nno colon here\r\n\r\n",
    b"GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\n", b"GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nx",
    b"POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    b"POST /orders HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", b"GET /%zz HTTP/1.1\r\nHost: localhost\r\n\r\n",
    b"GET /\xff\xfe HTTP/1.1\r\nHost: localhost\r\n\r\n", b"GET /orders/../../etc/passwd HTTP/1.1\r\nHost: localhost\r\n\r\n", b"GET http:// HTTP/1.1\r\nHost: localhost\r\n\r\n",
    b"G" * 20000,
], ids=lambda g: repr(g[:24]))
def test_garbage_is_rejected_or_dropped(node, garbage):
    with node.connect() as s:
        try:
            s.sendall(garbage)
            s.shutdown(socket.SHUT_WR)
        except OSError:  # the node has closed the connection
            pass
        got = read_to_end(s)
    assert all(400 <= status < 506 for status in statuses(got)) and len(statuses(got)) <= 1, got
    assert node.get("/actuator/health/liveness").status_code == 200


SECOND = b"GET /orders/77777777 HTTP/1.1\r\nHost: localhost\r\n\r\n"


def framed(*lines, body=b"", version=b"HTTP/1.1"):
    return b"POST /orders " + version + b"\r\nHost: localhost\r\nContent-Type: application/json\r\n" + b"".join(line + b"\r\n" for line in lines) + b"\r\n" + body


@pytest.mark.parametrize("status,request_bytes", [
    (400, framed(b"Content-Length: 44", b"Transfer-Encoding: chunked", body=b"0\r\n\r\n")),
    (400, framed(b"Transfer-Encoding: chunked", b"Content-Length: 44", body=b"0\r\n\r\n")),
    (501, framed(b"Transfer-Encoding: gzip", b"Content-Length: 4", body=b"{}  ")),
    (501, framed(b"Transfer-Encoding: gzip, chunked", body=b"0\r\n\r\n")),
    (501, framed(b"Transfer-Encoding: chunked, gzip", body=b"0\r\n\r\n")),
    (501, framed(b"Transfer-Encoding: identity")),
    (501, framed(b"Transfer-Encoding: xchunked", body=b"0\r\n\r\n")),
    (400, framed(b"Transfer-Encoding: chunked", b"Transfer-Encoding: chunked", body=b"0\r\n\r\n")),
    (400, framed(b"Transfer-Encoding:")),
    (400, framed(b"Transfer-Encoding : chunked", body=b"0\r\n\r\n")),
    (400, framed(b"Transfer-Encoding: chunked", body=b"0\r\n\r\n", version=b"HTTP/1.0")),
    (400, framed(b"Content-Length: 1", b"Content-Length: 2", body=b"{}")),
    (400, framed(b"Content-Length: 1, 2", body=b"{}")),
    (400, framed(b"Content-Length: +2", body=b"{}")),
    (400, framed(b"Content-Length: 0x2", body=b"{}")),
    (400, framed(b"Content-Length: 18446744073709551618", body=b"{}")),
    (400, framed(b"Transfer-Encoding: chunked", body=b"0x2\r\n{}\r\n0\r\n\r\n")),
    (400, framed(b"Transfer-Encoding: chunked", body=b"-2\r\n{}\r\n0\r\n\r\n")),
    (400, framed(b"Transfer-Encoding: chunked", body=b"fffffffffffffffff\r\n")),
    (400, framed(b"Transfer-Encoding: chunked", body=b"2\n{}\r\n0\r\n\r\n")),
    (400, b"GET / HTTP/1.1\r\n\r\n"),
    (400, b"GET / HTTP/1.1\r\nHost: localhost\r\nHost: b\r\n\r\n"),
    (400, b"GET / HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n"),
    (400, b"GET / HTTP/1.1\r\nHost: a b\r\n\r\n"),
    (400, b"GET http://user@a/ HTTP/1.1\r\nHost: localhost\r\n\r\n"),
    (400, b"GET / HTTP/1.1\nHost: a\n\n"),
], ids=lambda r: repr(r[-60:]) if isinstance(r, bytes) else str(r))
def test_where_a_request_ends_is_never_guessed(node, status, request_bytes):
    """The node sends one error and closes the connection. The remaining bytes are never parsed as another request."""
    before = total(node, "orders")
    with node.connect() as s:
        s.sendall(request_bytes + SECOND)
        got = read_to_end(s)
    assert statuses(got) == [status], got
    assert total(node, "orders") == before


def test_options_for_the_whole_server(node):
    with node.connect() as s:
        s.sendall(b"OPTIONS * HTTP/1.1\r\nHost: localhost\r\n\r\nGET * HTTP/1.1\r\nHost: localhost\r\n\r\n")
        s.shutdown(socket.SHUT_WR)
        assert statuses(read_to_end(s)) == [200, 400]


def test_random_bytes_are_rejected_or_dropped_and_counted(node, rng):
    before = not_requests(node)
    for _ in range(50):
        with node.connect() as s:
            try:
                s.sendall(rng.randbytes(rng.randrange(1, 2000)) + b"\r\n\r\n")
                s.shutdown(socket.SHUT_WR)
            except OSError:  # the node has closed the connection
                pass
            assert all(400 <= status < 506 for status in statuses(read_to_end(s)))
    assert not_requests(node) > before
    assert node.get("/actuator/health/liveness").status_code == 200


def test_damaged_requests_are_rejected_or_taken_whole(node, rng):
    """Mutates single bytes of a valid request. An order is created if and only if the response is 201."""
    before, taken = total(node, "orders"), 0
    for _ in range(100):
        damaged = bytearray(POST.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n", 1))
        damaged[rng.randrange(len(damaged))] = rng.randrange(256)
        with node.connect() as s:
            s.sendall(bytes(damaged))
            s.shutdown(socket.SHUT_WR)
            taken += statuses(read_to_end(s)).count(201)
    barrier(node)
    assert total(node, "orders") == total(node, "payments")
    assert total(node, "orders") >= before + taken


def test_a_client_that_says_nothing_more_keeps_no_memory(make_node):
    node = make_node({"http.bodyBytesMax": 1_000_000})
    body = json.dumps({**order_body(), "productName": "x" * 250_000}).encode()
    request = POST[:POST.index(b"Content-Length")] + f"Content-Length: {len(body)}\r\n\r\n".encode() + body
    place(node)
    before = node.resident_bytes()
    idle = [node.connect() for _ in range(400)]
    for connection in idle:
        connection.sendall(request)
        assert statuses(connection.recv(4096)) == [422]
    assert node.resident_bytes() - before < 50_000_000
    for connection in idle:
        connection.close()
