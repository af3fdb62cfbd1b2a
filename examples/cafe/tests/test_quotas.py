"""Anonymous clients use up each quota. Staff at the same address, and guests at another, are still served."""

import hmac
import json
import select
import socket
import ssl
import time

import pytest

from cafe import GUEST, WAIT, add_product, basket, open_cafe
from crema import DEADLINE_S, all_events, barrier, wait_until
from layouts import in_layout
from public_cafe import Client, PublicCafe, exceeded_quotas
from sandbox import STRIPE_KEY, STRIPE_WEBHOOK_SECRET

WIFI, ELSEWHERE, PROXY = "127.0.1.1", "127.0.2.1", "127.0.3.1"
STREAM = "/events?context=menu&follow=true"


@pytest.fixture
def serve(tmp_path, request, layout):
    def start(settings=None, **quotas):
        cafe = in_layout(layout, PublicCafe)(tmp_path, {**(settings or {}), **{f"http.quota.{name}": value for name, value in quotas.items()}})
        request.addfinalizer(cafe.kill9)
        cafe.coffees = open_cafe(cafe.start())
        cafe.barista = cafe.new_barista()
        return cafe

    return start


def sells(counter):
    return counter.ask("POST", "/orders", counter.cafe.coffees | {"paymentMethod": "Cash"}).status == 201


def check_that_others_are_served(cafe, quota):
    assert sells(Client(cafe, WIFI, cafe.barista))
    assert Client(cafe, ELSEWHERE, GUEST).ask("POST", "/orders", cafe.coffees).status == 201
    assert exceeded_quotas(cafe)[quota] == WIFI
    assert cafe.get("/actuator/health").json()["components"]["quotas"]["status"] == "UP", "an anonymous client must not turn health red"


def await_closed(sockets, count):
    watch = select.poll()
    for each in sockets:
        watch.register(each, select.POLLRDHUP)
    wait_until(lambda: len(watch.poll(0)) == count, f"{count} closed connections")


@pytest.mark.every_layout
def test_silent_connections_displace_only_each_other(serve):
    cafe = serve({"http.connectionsMax": 20})  # half of them for anonymous clients
    counter, silent = Client(cafe, WIFI, cafe.barista), []
    assert sells(counter) and not exceeded_quotas(cafe)
    for _ in range(10):
        silent += [socket.create_connection((cafe.host, cafe.port), source_address=(WIFI, 0)) for _ in range(5)]
        await_closed(silent, max(len(silent) - 10, 0))
    assert sells(counter)
    check_that_others_are_served(cafe, "connections")


@pytest.mark.every_layout
def test_unread_responses_are_dropped(serve):
    cafe = serve(memoryBytes=2_500_000)
    cafe.add_pictures(40)
    too_large = Client(cafe, WIFI, GUEST).ask("GET", "/pictures?size=40")
    assert too_large.status == 400 and json.loads(too_large.body)["field"] == "size"
    readers = [Client(cafe, WIFI, GUEST) for _ in range(5)]
    for reader in readers:
        reader.request("GET", "/pictures?size=30", headers=GUEST)
    await_closed([reader.sock for reader in readers], 4)
    assert Client(cafe, WIFI, cafe.barista).ask("GET", "/pictures?size=40").status == 200
    check_that_others_are_served(cafe, "memoryBytes")


def test_a_guest_gets_the_whole_menu(serve):
    cafe = serve()
    for n in range(119):
        add_product(cafe, f"tea {n}")
    assert len(json.loads(Client(cafe, WIFI, GUEST).ask("GET", "/products?size=1000").body)["_embedded"]["products"]) == 120


@pytest.mark.parametrize("peer", [WIFI, PROXY])
def test_unfinished_uploads_count_as_buffers(serve, peer):
    cafe = serve({"http.trustedProxies": PROXY}, memoryBytes=500_000)
    senders = [Client(cafe, peer) for _ in range(3)]
    for sender in senders:
        sender.request("POST", "/webhooks/stripe", "{", headers={"Content-Length": 200_000, "X-Forwarded-For": WIFI})
    await_closed([sender.sock for sender in senders], 2)
    check_that_others_are_served(cafe, "memoryBytes")


@pytest.mark.timed
def test_lists_of_one_address_wait_behind_those_of_others(serve):
    cafe = serve({"runtime.requestTimeoutMs": 2000})
    cafe.add_pictures(30)
    flood = [Client(cafe, WIFI, GUEST) for _ in range(100)]
    for client in flood:
        client.connect()
    for client in flood:
        client.request("GET", "/pictures?size=30", headers=GUEST | {"Accept-Encoding": "gzip"})
    assert all(Client(cafe, ELSEWHERE, GUEST).ask("GET", "/products").status == 200 for _ in range(5))
    assert Client(cafe, WIFI).ask("GET", "/actuator/health/liveness").status == 200
    last = flood[-1].getresponse()
    assert last.status == 429 and int(last.headers["Retry-After"]) >= 1
    check_that_others_are_served(cafe, "processor")


@pytest.mark.every_layout
def test_an_idle_node_rejects_nobody(serve):
    cafe = serve()
    anonymous = Client(cafe, WIFI)
    assert sells(Client(cafe, WIFI, cafe.barista))
    assert all(anonymous.ask("GET", "/openapi.json").status == 200 and Client(cafe, WIFI).ask("GET", "/").status == 200 for _ in range(100))
    assert not exceeded_quotas(cafe)


def test_a_proxy_that_is_not_trusted_is_named(serve):
    cafe = serve()
    assert Client(cafe, PROXY, GUEST | {"X-Forwarded-For": "203.0.113.1"}).ask("GET", "/products").status == 200
    assert exceeded_quotas(cafe) == {"trustedProxies": PROXY}


def test_anonymous_clients_do_not_use_up_the_audit_log(serve):
    cafe = serve()
    anonymous = Client(cafe, ELSEWHERE)
    assert {anonymous.ask("GET", "/orders").status for _ in range(100)} == {401}
    assert Client(cafe, WIFI, cafe.barista).ask("GET", "/reversals").status == 403
    cafe.stop()  # flushes the log files
    assert "/reversals" in (cafe.data / "logs/audit.log").read_text()
    assert (cafe.data / "logs/audit.log").read_text().count(ELSEWHERE) < 70


def test_an_unfinished_handshake_is_evicted_and_does_not_delay_a_stop(serve):
    cafe = serve({"http.drainTimeoutMs": 100, "http.drainIdleMs": 0, "http.requestReadTimeoutMs": 600_000}, memoryBytes=262_144)
    hello, unfinished = ssl.MemoryBIO(), []
    with pytest.raises(ssl.SSLWantReadError):
        cafe.tls.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
    for first_message in [hello.read()] * 4:
        unfinished.append(socket.create_connection((cafe.host, cafe.port), DEADLINE_S, (WIFI, 0)))
        unfinished[-1].sendall(first_message)
        assert unfinished[-1].recv(1)
    await_closed(unfinished, 1)
    cafe.stop()


def test_writes_run_out_except_for_authentic_webhooks(serve, sandbox):
    cafe = serve(sandbox.settings("stripe"), writesPerMinute=5)  # two were spent on sign-ins
    guest = Client(cafe, WIFI, GUEST | WAIT)
    answers = [guest.ask("POST", "/orders", basket()) for _ in range(4)]
    assert [answer.status for answer in answers] == [201, 201, 201, 429]
    assert b"http.quota.writesPerMinute" in answers[3].body and int(answers[3].headers["Retry-After"]) > 10
    assert guest.ask("GET", "/orders/1").status == 200 and len(sandbox.payments()) == 3

    page = json.loads(answers[0].body)["paymentUrl"]
    returned = Client(cafe, WIFI).ask("GET", sandbox.pay(page, returns=False).headers["Location"].removeprefix(cafe.base))
    assert returned.status == 429 and returned.headers["Refresh"]
    assert cafe.get("/orders/1").json()["status"] == "AwaitingPayment"
    session = sandbox.get(f"/stripe/v1/checkout/sessions/{page.rpartition('/')[2]}", headers={"Authorization": f"Bearer {STRIPE_KEY}"}).json()
    event, now = {"id": "evt_1", "type": "checkout.session.completed", "livemode": False, "data": {"object": session}}, int(time.time())
    signature = hmac.digest(STRIPE_WEBHOOK_SECRET.encode(), f"{now}.{json.dumps(event)}".encode(), "sha256").hex()
    assert Client(cafe, WIFI).ask("POST", "/webhooks/stripe", event, {"Stripe-Signature": f"t={now},v1={signature}"}).status == 200
    barrier(cafe)
    assert cafe.get("/orders/1").json()["status"] == "Ordered"
    check_that_others_are_served(cafe, "writesPerMinute")


def test_a_basket_that_cannot_be_paid_online_records_nothing(serve, sandbox):
    cafe = serve(sandbox.settings("stripe"))
    free = basket(add_product(cafe, "water", 0), price=0, paymentMethod="Provider")
    assert Client(cafe, WIFI, GUEST).ask("POST", "/orders", free).status == 422
    assert sells(Client(cafe, WIFI, cafe.barista)) and not all_events(cafe, context="guestQuota")


def test_behind_a_proxy_open_requests_count_for_the_forwarded_address(serve):
    cafe = serve({"http.trustedProxies": PROXY, "http.eventStreamsMax": 1}, memoryBytes=262_144)  # for three connections
    senders = [*((f"2001:db8::{n}", GUEST) for n in range(4)), ("192.0.2.1", GUEST), ("2001:db8::1", cafe.barista)]
    streams = [Client(cafe, PROXY, who | {"X-Forwarded-For": address}).begin("GET", STREAM) for address, who in senders]
    assert [stream.status for stream in streams] == [200, 200, 200, 429, 200, 200]
    add_product(cafe, "tea")
    assert any(b'"tea"' in line for line in streams[-2])


def test_forty_guests_on_the_staffs_wifi_order_after_fifty_addresses_filled_the_quota(serve):
    cafe = serve({"guests.unpaidMax": 50})
    assert sells(Client(cafe, WIFI, cafe.barista))
    orders = [Client(cafe, f"127.0.4.{n}", GUEST).ask("POST", "/orders", basket()).status for n in range(1, 51)]
    assert orders == [201] * 50
    assert Client(cafe, "127.9.0.1", GUEST).ask("POST", "/orders", basket()).status == 201
    barrier(cafe)
    assert len(all_events(cafe, type="OrderClosed")) == 1
    phones = [[Client(cafe, WIFI, GUEST) for _ in range(6)] for _ in range(40)]  # a browser opens six connections
    assert all(connection.ask("GET", "/products").status == 200 for phone in phones for connection in phone)
    assert all(phone[0].ask("POST", "/orders", basket()).status == 201 for phone in phones)
    assert not exceeded_quotas(cafe)
