"""The cafeteria's notifications through KakaoTalk, against the sandbox."""

import pytest

from crema import barrier, place, wait_until
from sandbox import KAKAO_KEY


def await_second_try(sandbox):
    wait_until(lambda: len(sandbox.requests()) >= 2, "a second try")


@pytest.mark.every_layout
def test_kakaotalk_gets_each_notification_once_though_answers_are_lost(make_node, sandbox):
    sandbox.faults(loseAnswers=1)
    node = make_node({**sandbox.settings("kakaotalk"), "kakaotalk.templates": "Ordered=THANKS", "kakaotalk.retryMinMs": 20, "kakaotalk.retryMaxMs": 100})
    order_id = place(node, "010-1234-5678")
    await_second_try(sandbox)
    sandbox.faults()
    barrier(node)
    assert node.get("/actuator/calls").json()["calls"] == []
    [message] = sandbox.messages()
    assert (message["templateCode"], message["recipientNo"], message["templateParameter"]["aboutId"]) == ("THANKS", "01012345678", str(order_id))
    assert node.get("/actuator/deadletters").json() == []


def test_the_key_is_not_stored_logged_or_shown(make_node, sandbox, tmp_path):
    settings = sandbox.settings("kakaotalk")
    settings["kakaotalk.secretKeyFile"] = settings["kakaotalk.secretKeyFile"].rename(tmp_path / "key")  # it was named after the key
    sandbox.faults(loseAnswers=1)
    node = make_node({**settings, "log.level": "debug"})
    order_id = place(node)
    await_second_try(sandbox)
    assert sandbox.messages()
    shown = {path: node.get(path).content for path in ("/actuator/calls", "/actuator/outbox", "/actuator/settings", f"/orders/{order_id}/trace")}
    node.kill9()
    shown.update({file: file.read_bytes() for file in (node.output, *node.data.rglob("*")) if file.is_file()})
    assert [where for where, content in shown.items() if KAKAO_KEY.encode() in content] == []


def test_a_missing_setting_stops_the_start(make_node):
    node = make_node({"notify.adapter": "kakaotalk"}, started=False).launch()
    assert node.wait_for_exit() != 0 and "kakaotalk.appKey is not set" in node.tail()
