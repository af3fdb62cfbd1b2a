"""Notifications by e-mail, against a third-party mail server (aiosmtpd)."""

import email
import email.policy
import ssl

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

from crema import drink_of, free_port, order_body, place, run, set_status, wait_until
from samples import sell_to_a_guest
from test_webhook import make_certificate


class Mailbox:
    """`replies`: the SMTP replies to the next e-mails, which are recorded regardless."""

    def __init__(self):
        self.mails, self.replies = [], []

    async def handle_RCPT(self, server, session, envelope, address, options):
        envelope.rcpt_tos.append(address)
        return "550 No such mailbox" if address.startswith("nobody") else "250 OK"

    async def handle_DATA(self, server, session, envelope):
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.strict))
        return self.replies.pop(0) if self.replies else "250 OK"


@pytest.fixture
def post_office(make_node, request):
    def start(settings=None, scheme="smtp", **options):
        server = Controller(Mailbox(), hostname="127.0.0.1", port=free_port(), ready_timeout=30, **options)
        server.start()
        request.addfinalizer(server.stop)
        return server.handler, make_node({"notify.adapter": "smtp", "notify.smtp.url": f"{scheme}://127.0.0.1:{server.port}",
                                          "notify.smtp.from": "cafe@example.com", "notify.retryMinMs": 20, **(settings or {})})
    return start


def order(node, address, **more):
    return node.post("/orders", json={**order_body(), "email": address, **more})


def logged(node, text):
    wait_until(lambda: any(text in file.read_text() for file in (node.data / "logs").iterdir()), what=f"'{text}' in the log")


def test_a_customer_is_written_to_in_her_language_and_nobody_reads_her_address(post_office):
    box, node = post_office()
    assert order(node, "kim@example.com", language="ko").ok
    assert set_status(node, f"/drinks/{drink_of(node, 1)}", "Receipted").ok and set_status(node, "/orders/1", "OrderCanceled").ok
    wait_until(lambda: len(box.mails) == 4, what="four e-mails")
    text = "이미 만들기 시작해서 취소할 수 없습니다"
    [last] = [mail for mail in box.mails if mail["Subject"] == f"#1 {text}"]
    assert (last["To"], last["From"], last.get_content().strip()) == ("kim@example.com", "cafe@example.com", text) and last["Date"].datetime
    assert not any("kim@" in node.get(path).text for path in ("/orders", "/drinks", "/events", "/orders/1/trace"))
    place(node, "01044445555")
    logged(node, "01044445555")  # this customer gave no address


def test_a_guest_gets_her_receipt_by_mail_where_customers_get_kakaotalk_messages(post_office, tmp_path):
    key = tmp_path / "kakao.key"
    key.touch(0o600)
    key.write_text("a-secret-key")
    box, node = post_office({"notify.adapter": "kakaotalk", "kakaotalk.url": f"http://127.0.0.1:{free_port()}", "kakaotalk.secretKeyFile": key,
                             "kakaotalk.appKey": "app", "kakaotalk.senderKey": "sender"})
    sell_to_a_guest(node, email="kim@example.com")
    [mail] = wait_until(lambda: box.mails, what="the receipt")
    assert mail["To"] == "kim@example.com" and "coffee" in mail.get_content()
    assert node.get("/actuator/calls").json()["calls"] == []


def test_a_busy_server_gets_the_same_mail_again_and_an_unknown_mailbox_is_a_dead_letter(post_office):
    box, node = post_office()
    box.replies.append("451 Not now")
    order(node, "kim@example.com")
    wait_until(lambda: len(box.mails) == 2, what="a second try")
    assert box.mails[0]["Message-ID"] == box.mails[1]["Message-ID"]
    order(node, "nobody@example.com")
    [letter] = wait_until(lambda: node.get("/actuator/deadletters").json(), what="a dead letter")
    assert "550" in letter["error"]
    for address in ("kim", "kim@", "Kim <kim@example.com>", "kim@example.com\n"):
        assert order(node, address).json()["field"] == "email"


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
    wait_until(lambda: box.mails, what="an e-mail")
    assert signed_in == [(b"cafe", b"beans")]


def test_a_server_without_tls_gets_nothing_where_tls_is_expected(post_office, tmp_path):
    box, node = post_office({"notify.smtp.caFile": make_certificate(tmp_path)[0]})
    order(node, "kim@example.com")
    logged(node, "STARTTLS")
    assert box.mails == []


def test_the_start_says_what_is_missing(tmp_path):
    refused = run("serve", "--data", tmp_path, "--set", "notify.adapter=smtp", "--set", "notify.smtp.url=smtp://localhost")
    assert refused.returncode == 2 and "notify.smtp.from" in refused.stderr
