"""Secrets of external services: their sources, the behavior when they are missing, and checks for leaks."""

import base64
import signal

import pytest

from cafe import WAIT, open_cafe
from crema import CAFE, await_log, run
from erasure import unpack
from paying_shop import PayingShop, quick
from sandbox import STRIPE_KEY, STRIPE_WEBHOOK_SECRET, TOSS_KEY

SYSTEM = "cafe"
SECRETS = [STRIPE_KEY, STRIPE_WEBHOOK_SECRET, TOSS_KEY, base64.b64encode(f"{TOSS_KEY}:".encode()).decode()]


def with_neutral_names(settings, directory):
    """The sandbox names each file after its secret, and paths are shown."""
    for name, path in settings.items():
        if name.endswith("File"):
            settings[name] = path.rename(directory / name)
    return settings


def logs_of(node):
    return node.output.read_text() + "".join(file.read_text() for file in (node.data / "logs").iterdir())


@pytest.mark.parametrize("provider", ["stripe", "toss"])
def test_no_secret_is_stored_logged_or_shown(make_node, sandbox, tmp_path, provider):
    settings = with_neutral_names(sandbox.settings(provider), tmp_path)
    node = make_node({**settings, **quick(provider), "log.level": "debug"}, started=False)
    sandbox.send_webhooks_to(provider, node)
    shop = PayingShop(node.start(), sandbox)
    order_id = shop.paid_order()
    node.context(provider).stop()
    shop.void(order_id)
    shop.barrier()
    assert node.get("/actuator/calls").json()["calls"]

    paths = [path for path, item in node.get("/openapi.json").json()["paths"].items() if path.startswith("/actuator/") and "get" in item]
    shown = {path: node.get(path).content for path in [*paths, "/events", f"/orders/{order_id}/trace", f"/checkouts/{order_id}/trace"]}
    shown["explain"] = run("config", "explain", *[word for name, value in settings.items() for word in ("--set", f"{name}={value}")], binary=CAFE).stdout.encode()
    assert b"KeyFile" in shown["explain"]
    assert run("backup", tmp_path / "backup", "--url", node.base, binary=CAFE).returncode == 0
    node.kill9()
    files = [node.output, *node.data.rglob("*"), unpack(tmp_path / "backup", tmp_path / "unpacked") / "shard-0" / "data.mdb"]
    shown.update({file: file.read_bytes() for file in files if file.is_file()})
    # The journal is compressed. The request that waits in the outbox is not, and shows that this search can find a header.
    assert any(b"Idempotency-Key" in content for where, content in shown.items() if str(where).startswith(str(tmp_path / "unpacked")))
    assert [(where, secret) for where, content in shown.items() for secret in SECRETS if secret.encode() in content] == []


def test_without_its_key_a_call_waits_until_sighup_brings_the_right_one(make_node, sandbox, tmp_path):
    key = tmp_path / "key"
    node = make_node({**sandbox.settings("stripe"), **quick("stripe"), "stripe.apiKeyFile": key})
    await_log(node, "stripe.apiKeyFile")
    assert "toss." not in logs_of(node)
    assert "stripe.apiKeyFile" in node.get("/actuator/health").text
    answer = node.post("/orders", json=open_cafe(node), headers={"Prefer": "wait=1"})
    assert (answer.status_code, answer.headers["Preference-Applied"], "paymentUrl" in answer.json()) == (201, "wait=1", False)
    assert sandbox.requests() == []

    key.write_text("sk_test_wrong_key\n")
    node.process.send_signal(signal.SIGHUP)
    await_log(node, "rejected the configured credentials")
    key.write_text(STRIPE_KEY + "\n")
    node.process.send_signal(signal.SIGHUP)
    assert "paymentUrl" in node.get(answer.headers["Location"], headers=WAIT).json()
    assert len(sandbox.payments()) == 1 and "sk_test_wrong_key" not in logs_of(node)


@pytest.mark.parametrize("settings, said", [
    ({"stripe.url": "http://stripe.example"}, "stripe.allowPlainHttp"),
    ({"stripe.caFile": "/nowhere.pem"}, "stripe.caFile"),
    ({"payment.provider": "cash"}, "one of none, stripe, toss"),
])
def test_a_wrong_setting_stops_the_start(make_node, settings, said):
    node = make_node(settings, started=False).launch()
    assert node.wait_for_exit() != 0 and said in node.tail()
