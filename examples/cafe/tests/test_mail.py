"""Notifications by e-mail, against a third-party mail server (aiosmtpd)."""

import asyncio
import email
import email.policy
import ssl

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from cafe import basket, open_cafe, sell, sell_to_a_guest
from certificates import make_certificate
from crema import DEADLINE_S, all_rows, await_log, barrier, assert_invariants_hold, dead_letters, free_port, run, set_status, wait_until
from erasure import SMALL_FILES, answers_with, files_with, forget

SYSTEM = "cafe"


class Mailbox:
    """`replies`: the SMTP replies to the next e-mails, which are recorded regardless."""

    def __init__(self):
        self.mails, self.replies, self.takes_s = [], [], 0
        self.confirms_from, self.has_enough = 1, asyncio.Event()  # no e-mail is confirmed until so many have arrived

    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        return "550 No such mailbox" if address.startswith("nobody") else "250 OK"

    async def handle_DATA(self, server, session, envelope):
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.strict))
        if len(self.mails) >= self.confirms_from:
            self.has_enough.set()
        await self.has_enough.wait()
        await asyncio.sleep(self.takes_s)
        return self.replies.pop(0) if self.replies else "250 OK"


@pytest.fixture
def post_office(make_node, request):
    def start(settings=None, scheme="smtp", **options):
        server = Controller(Mailbox(), hostname="127.0.0.1", port=free_port(), ready_timeout=DEADLINE_S, **options)
        server.start()
        request.addfinalizer(server.stop)
        node = make_node({"notify.adapter": "smtp", "notify.smtp.url": f"{scheme}://127.0.0.1:{server.port}",
                          "notify.smtp.from": "cafe@example.com", "notify.retryMinMs": 20, **(settings or {})})
        open_cafe(node)
        return server.handler, node
    return start


def order(node, address, **more):
    return node.post("/orders", json=basket(paymentMethod="Cash", email=address, **more))


def test_a_guest_gets_her_receipt_and_ready_in_her_language_and_nobody_reads_her_address(post_office):
    box, node = post_office()
    order_id = sell_to_a_guest(node, basket(), email="kim@example.com", language="ko")
    for status in ("Receipted", "Made", "HandedOver"):
        assert set_status(node, f"/drinks/{order_id}", status).ok
    barrier(node)
    assert sorted(mail["Subject"] for mail in box.mails) == ["#1 영수증입니다", "#1 음료가 준비되었습니다"]
    for mail in box.mails:
        assert (mail["To"], mail["From"]) == ("kim@example.com", "cafe@example.com") and mail["Date"].datetime
        assert "coffee × 2: 1,000원" in mail.get_content()
    assert not any("kim@" in node.get(path).text for path in ("/orders", "/drinks", "/events", "/orders/1/trace"))
    sell(node, basket(), phoneNumber="01044445555")
    await_log(node, "01044445555")  # this customer gave no address


def test_a_busy_server_gets_the_same_mail_again_and_an_unknown_mailbox_is_a_dead_letter(post_office):
    box, node = post_office()
    box.replies.append("451 Not now")
    order(node, "kim@example.com")
    barrier(node)
    assert len(box.mails) == 2
    assert box.mails[0]["Message-ID"] == box.mails[1]["Message-ID"]
    order(node, "nobody@example.com")
    barrier(node)
    [letter] = dead_letters(node)
    assert "550" in letter["error"]
    for address in ("kim", "kim@", "Kim <kim@example.com>", "kim@example.com\n"):
        assert order(node, address).json()["field"] == "email"


def test_a_mail_that_waits_for_its_confirmation_holds_up_no_other_and_no_stop(post_office):
    box, node = post_office()
    box.confirms_from = 4
    for number in range(4):
        order(node, f"guest{number}@example.com")
        wait_until(lambda sent=number + 1: len(box.mails) == sent, "the e-mail")
    barrier(node)
    assert len({mail["Message-ID"] for mail in box.mails}) == len(box.mails) == 4
    box.confirms_from, box.has_enough = 99, asyncio.Event()
    order(node, "kim@example.com")
    wait_until(lambda: len(box.mails) == 5, "the e-mail")
    node.stop()


def test_a_confirmation_may_take_longer_than_the_time_limit(post_office):
    box, node = post_office()
    box.takes_s = 11  # the limit for all other steps is ten seconds
    order(node, "kim@example.com")
    barrier(node)
    assert len(box.mails) == 1


@pytest.mark.parametrize("scheme", ["smtp", "smtps"])
def test_it_signs_in_over_tls(post_office, tmp_path, scheme):
    certificate, key = make_certificate(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    signed_in = []
    how = {"tls_context": tls, "require_starttls": True} if scheme == "smtp" else {"ssl_context": tls, "auth_require_tls": False}
    box, node = post_office({"notify.smtp.caFile": certificate, "notify.smtp.user": "cafe", "notify.smtp.password": "beans"}, scheme,
                            authenticator=lambda *told: signed_in.append(tuple(told[-1])) or AuthResult(success=True), **how)
    order(node, "kim@example.com")
    barrier(node)
    assert len(box.mails) == 1
    assert signed_in == [(b"cafe", b"beans")]


def test_a_server_without_tls_gets_nothing_where_tls_is_expected(post_office, tmp_path):
    box, node = post_office({"notify.smtp.caFile": make_certificate(tmp_path)[0]})
    order(node, "kim@example.com")
    await_log(node, "STARTTLS")
    assert box.mails == []


def test_the_start_says_what_is_missing(tmp_path):
    rejected = run("serve", "--data", tmp_path, "--set", "notify.adapter=smtp", "--set", "notify.smtp.url=smtp://localhost")
    assert rejected.returncode == 2 and "notify.smtp.from" in rejected.stderr


def test_forgotten_guests_are_in_no_file_and_no_answer_and_get_no_mail(post_office):
    box, node = post_office(SMALL_FILES)
    theirs = ("leonora", "nut allergy", "kimberly", "98765432")
    sell_to_a_guest(node, basket(), email="leonora@example.com", note="nut allergy")
    sell_to_a_guest(node, basket(), email="Nobody.Kimberly@example.com", note="no sugar")
    sell(node, basket(), email="nobody.kimberly@example.com", phoneNumber="01098765432", note="for Kimberly")
    sell_to_a_guest(node, basket(), {"Crema-Guest-Key": "5f" * 16}, email="waldemar@example.com", note="no sugar")
    barrier(node)
    assert len(box.mails) == 3 and node.get("/actuator/deadletters").json()
    receipts = all_rows(node.restart(), "receipts")
    assert all("shard-0/data.mdb, unpacked" in files_with(node.data, text) for text in theirs)
    assert answers_with(node, *theirs) >= {"/orders/1", "/drinks/1", "/mypages/3", "/events"}

    forget(node, "drink/1", "email=nobody.kimberly@example.com")
    box.mails.clear()
    assert all(set_status(node, f"/drinks/{order_id}", status).ok for order_id in range(1, 5) for status in ("Receipted", "Made"))
    barrier(node)
    assert [mail["To"] for mail in box.mails] == ["waldemar@example.com"]
    assert not files_with(node.data, *theirs) and not answers_with(node, *theirs)
    assert [drink.get("note") for _, drink in all_rows(node, "drinks")] == [None, None, None, "no sugar"]
    assert all_rows(node, "receipts") == receipts
    assert_invariants_hold(node)
    node.stop()
    assert run("verify", "--data", node.data, binary=node.binary).returncode == 0
