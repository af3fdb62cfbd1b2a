"""Strangers exceed each budget. Staff at the same address, and guests at another, are still served."""

import hmac
import json
import select
import socket
import ssl
import time

import pytest

from cafe import GUEST, WAIT, add_product, basket, open_cafe
from crema import all_events, wait_until
from public_cafe import Client, PublicCafe, exceeded_budgets
from sandbox import STRIPE_KEY, STRIPE_WEBHOOK_SECRET

WIFI, ELSEWHERE, PROXY = "127.0.1.1", "127.0.2.1", "127.0.3.1"
STREAM = "/events?context=menu&follow=true"


@pytest.fixture
def serve(tmp_path, request):
    def start(settings=None, **budgets):
        cafe = PublicCafe(tmp_path, {**(settings or {}), **{f"http.budget.{name}": value for name, value in budgets.items()}})
        request.addfinalizer(cafe.kill9)
        open_cafe(cafe.start())
        cafe.barista = cafe.new_barista()
        return cafe

    return start


def sells(counter):
    return counter.ask("POST", "/orders", basket(paymentMethod="Cash")).status == 201


def check_that_others_are_served(cafe, budget):
    assert sells(Client(cafe, WIFI, cafe.barista))
    assert Client(cafe, ELSEWHERE, GUEST).ask("POST", "/orders", basket()).status == 201
    assert exceeded_budgets(cafe)[budget] == WIFI
    assert cafe.get("/actuator/health").json()["status"] == "UP"


def count_closed(sockets):
    watch = select.poll()
    for each in sockets:
        watch.register(each, select.POLLRDHUP)
    return len(watch.poll(0))


def test_silent_connections_displace_only_each_other(serve):
    cafe = serve({"http.connectionsMax": 40})  # 10 for strangers, so 5 for one address
    counter, silent = Client(cafe, WIFI, cafe.barista), []
    assert sells(counter) and not exceeded_budgets(cafe)
    for _ in range(10):
        silent += [socket.create_connection((cafe.host, cafe.port), source_address=(WIFI, 0)) for _ in range(5)]
        wait_until(lambda: count_closed(silent) == len(silent) - 5, 5)
    assert sells(counter)
    check_that_others_are_served(cafe, "connections")


def test_unread_responses_are_dropped(serve):
    cafe = serve(bufferBytes=3_000_000)
    cafe.add_pictures(40)
    too_large = Client(cafe, WIFI, GUEST).ask("GET", "/pictures?size=40")
    assert too_large.status == 429 and b"'size'" in too_large.body
    readers = [Client(cafe, WIFI, GUEST) for _ in range(5)]
    for reader in readers:
        reader.request("GET", "/pictures?size=30", headers=GUEST)
    wait_until(lambda: count_closed(reader.sock for reader in readers) == 4)
    assert Client(cafe, WIFI, cafe.barista).ask("GET", "/pictures?size=40").status == 200
    check_that_others_are_served(cafe, "bufferBytes")


def test_a_stranger_gets_smaller_pages(serve):
    cafe = serve(pageSizeMax=2)
    cafe.add_pictures(3)
    for who, rows in [(GUEST, 2), (cafe.barista, 3), (GUEST | {"Accept": "text/csv"}, 3)]:
        assert Client(cafe, WIFI, who).ask("GET", "/pictures").body.count(b"data:image") == rows


@pytest.mark.parametrize("peer", [WIFI, PROXY])
def test_unfinished_uploads_count_as_buffers(serve, peer):
    cafe = serve({"http.trustedProxies": PROXY}, bufferBytes=500_000)
    senders = [Client(cafe, peer) for _ in range(3)]
    for sender in senders:
        sender.request("POST", "/webhooks/stripe", "{", headers={"Content-Length": 200_000, "X-Forwarded-For": WIFI})
    wait_until(lambda: count_closed(sender.sock for sender in senders) == 2, 5)
    check_that_others_are_served(cafe, "bufferBytes")


def test_processor_time_runs_out_except_for_probes_and_staff(serve):
    cafe = serve(processorMsPerSecond=2)
    stranger = Client(cafe, WIFI)
    wait_until(lambda: stranger.ask("GET", "/openapi.json").status == 429, 30)  # made on a background thread
    assert stranger.ask("GET", "/actuator/health/liveness").status == 200
    assert Client(cafe, WIFI, cafe.barista).ask("GET", "/").status == 200
    check_that_others_are_served(cafe, "processorMsPerSecond")


def test_handshakes_wait_and_those_of_staff_are_free(serve):
    cafe = serve(handshakesPerSecond=2)
    assert all(sells(Client(cafe, WIFI, cafe.barista)) for _ in range(30)) and not exceeded_budgets(cafe)
    wait_until(lambda: Client(cafe, WIFI).ask("GET", "/").status == 200 and exceeded_budgets(cafe), 30)
    check_that_others_are_served(cafe, "handshakesPerSecond")


def test_an_unfinished_handshake_is_evicted_and_does_not_delay_a_stop(serve):
    cafe = serve({"http.drainTimeoutMs": 100, "http.drainIdleMs": 0, "http.requestReadTimeoutMs": 600_000}, connections=2)
    hello, unfinished = ssl.MemoryBIO(), []
    with pytest.raises(ssl.SSLWantReadError):
        cafe.tls.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
    for first_message in [hello.read()] * 2:
        unfinished.append(socket.create_connection((cafe.host, cafe.port), 30, (WIFI, 0)))
        unfinished[-1].sendall(first_message)
        assert unfinished[-1].recv(1)
    wait_until(lambda: count_closed(unfinished) == 1)
    cafe.stop()


def test_writes_run_out_except_for_authentic_webhooks(serve, sandbox):
    cafe = serve(sandbox.settings("stripe"), writesPerMinute=4)
    guest = Client(cafe, WIFI, GUEST | WAIT)
    answers = [guest.ask("POST", "/orders", basket()) for _ in range(3)]
    assert [answer.status for answer in answers] == [201, 201, 429]
    assert b"http.budget.writesPerMinute" in answers[2].body and answers[2].headers["Retry-After"]
    assert guest.ask("GET", "/orders/1").status == 200 and len(sandbox.payments()) == 2

    page = json.loads(answers[0].body)["paymentUrl"]
    returned = Client(cafe, WIFI).ask("GET", sandbox.pay(page, returns=False).headers["Location"].removeprefix(cafe.base))
    assert returned.status == 429 and returned.headers["Refresh"]
    assert cafe.get("/orders/1").json()["status"] == "AwaitingPayment"
    session = sandbox.get(f"/stripe/v1/checkout/sessions/{page.rpartition('/')[2]}", headers={"Authorization": f"Bearer {STRIPE_KEY}"}).json()
    event, now = {"id": "evt_1", "type": "checkout.session.completed", "livemode": False, "data": {"object": session}}, int(time.time())
    signature = hmac.digest(STRIPE_WEBHOOK_SECRET.encode(), f"{now}.{json.dumps(event)}".encode(), "sha256").hex()
    assert Client(cafe, WIFI).ask("POST", "/webhooks/stripe", event, {"Stripe-Signature": f"t={now},v1={signature}"}).status == 200
    wait_until(lambda: cafe.get("/orders/1").json()["status"] == "Ordered")
    check_that_others_are_served(cafe, "writesPerMinute")


def test_a_basket_that_cannot_be_paid_online_records_nothing(serve, sandbox):
    cafe = serve(sandbox.settings("stripe"))
    free = basket(add_product(cafe, "water", 0), price=0, paymentMethod="Provider")
    assert Client(cafe, WIFI, GUEST).ask("POST", "/orders", free).status == 422
    assert sells(Client(cafe, WIFI, cafe.barista)) and not all_events(cafe, context="guestQuota")


def test_behind_a_proxy_open_requests_count_for_the_forwarded_address(serve):
    cafe = serve({"http.trustedProxies": PROXY, "http.eventStreamsMax": 1}, connections=4)
    senders = [("2001:db8::1", GUEST), ("2001:db8::2", GUEST), ("2001:db8::3", GUEST), ("192.0.2.1", GUEST), ("2001:db8::1", cafe.barista)]
    streams = [Client(cafe, PROXY, who | {"X-Forwarded-For": address}).begin("GET", STREAM) for address, who in senders]
    assert [stream.status for stream in streams] == [200, 200, 429, 200, 200]
    add_product(cafe, "tea")
    assert any(b'"tea"' in line for line in streams[0])


def test_forty_guests_on_the_staffs_wifi_order_after_fifty_addresses_filled_the_quota(serve):
    cafe = serve({"guests.unpaidMax": 50})
    assert sells(Client(cafe, WIFI, cafe.barista))
    orders = [Client(cafe, f"127.0.4.{n}", GUEST).ask("POST", "/orders", basket()).status for n in range(1, 52)]
    assert orders == [201] * 50 + [409]
    phones = [[Client(cafe, WIFI, GUEST) for _ in range(6)] for _ in range(40)]  # a browser opens six connections
    assert all(connection.ask("GET", "/products").status == 200 for phone in phones for connection in phone)
    assert all(phone[0].ask("POST", "/orders", basket()).status == 201 for phone in phones)
    assert not exceeded_budgets(cafe)
