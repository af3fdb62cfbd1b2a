"""Customer input cannot inject terminal control sequences, or hide text in a log."""

import json

from crema import await_text, barrier, order_body, run_ok

WICKED = "co\u202eff\u2066ee\u009b31m\u0085\u200f\u007f"
SEEN = "co\\u202eff\\u2066ee\\u009b31m\\u0085\\u200f\\u007f"


def raw_in(text):
    return [c for c in text if c in WICKED and not c.isalnum()]


def crema(node, *arguments):
    done = run_ok(*arguments, "--url", node.base)
    assert not raw_in(done.stdout) and not raw_in(done.stderr)
    return done.stdout


def test_the_command_line_writes_out_what_acts(node, phone):
    placed = node.post("/orders", json=order_body(phone, product=WICKED))
    order = placed.headers["Location"].rsplit("/", 1)[1]
    assert placed.json()["productName"] == WICKED
    barrier(node)
    assert SEEN in crema(node, "events", "--context", "order", "--id", order)
    lines = [json.loads(line) for line in crema(node, "events", "--context", "order", "--id", order, "--json").splitlines()]
    assert lines[0]["productName"] == WICKED
    crema(node, "trace", f"order/{order}")


def test_an_answer_that_repeats_it_writes_it_out(node, phone):
    for body in ({**order_body(phone), WICKED: 1}, {**order_body(phone), "qty": WICKED}):
        answer = node.post("/orders", json=body)
        assert answer.status_code in (400, 422)
        assert not raw_in(answer.text)
    answer = node.get("/orders?sort=" + WICKED)
    assert not raw_in(answer.text)


def test_no_log_holds_it(node, phone):
    node.get("/a-\u202e")
    node.request("GET", f"/orders/1?x={phone}", headers={"Accept": "a\u009bb".encode("latin-1")})
    node.get(f"/{phone}")
    await_text(node.data / "logs" / "access.log", phone)
    for file in node.data.glob("logs/*.log"):
        assert not raw_in(file.read_text(encoding="utf-8")), file
