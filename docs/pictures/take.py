#!/usr/bin/env python3
"""Takes the pictures of the README from a running node, in light and dark colours. After ./test.sh, which installs the browser:
    docs/pictures/take.py
"""

import datetime
import pathlib
import random
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "tests" / "support"))

from chromium import chromium  # noqa: E402
from crema import SETTABLE_CLOCK, Node, nothing_under_way, place, set_clock, set_status  # noqa: E402

SIZE = {"width": 1100, "height": 800}
PRODUCTS = ["coffee", "latte", "mocha", "coffee", "green tea", "latte", "coffee"]


def order_some(node):
    orders = [place(node, f"0101234{i:04}", product=product, qty=1 + i % 2) for i, product in enumerate(PRODUCTS)]
    nothing_under_way(node)
    for made, id in enumerate(orders[:4]):
        set_status(node, f"/drinks/{id}", "Receipted")
        if made < 2:
            set_status(node, f"/drinks/{id}", "Made")
    nothing_under_way(node)


NEXT_MONTH = (datetime.datetime.now(datetime.UTC).replace(day=1, hour=3) + datetime.timedelta(days=32)).replace(day=1)


def sell_for_a_month(node):
    node.post("/shops", json={"currency": "KRW", "timeZone": "Asia/Seoul"})
    chance = random.Random(1)
    for day in (NEXT_MONTH.replace(day=n) for n in range(1, 29)):
        set_clock(node, day)
        for _ in range(chance.randint(15, 25) * (2 if day.weekday() < 5 else 1)):
            qty = chance.randint(1, 3)
            place(node, product=chance.choice(PRODUCTS), qty=qty, amt=4500 * qty)


def order_a_coffee(page):
    page.get_by_role("button", name="Order a coffee").click()
    page.get_by_text("message sent").wait_for()


# The page's address, and what must have happened on it.
PICTURES = {
    "welcome": ("", order_a_coffee),
    "barista": ("barista", lambda page: page.get_by_text("#1,").wait_for()),
    "books": ("console/books", lambda page: page.get_by_text("Everything agrees.").wait_for()),
}
REPORT = {"report": (f"report/{NEXT_MONTH:%Y%m}", lambda page: page.get_by_text("Latte").wait_for())}


def take(browser, node, colours, pictures):
    context = browser.new_context(viewport=SIZE, color_scheme=colours, locale="en-GB", reduced_motion="reduce")
    for name, (path, act) in pictures.items():
        page = context.new_page()
        page.goto(f"{node.base}/ui/{path}")
        act(page)
        page.screenshot(path=HERE / f"{name}-{colours}.png")
        page.close()
    context.close()


def main():
    with tempfile.TemporaryDirectory() as directory, chromium() as browser:
        node = Node(directory, SETTABLE_CLOCK).start()
        try:
            for prepare, pictures in ((order_some, PICTURES), (sell_for_a_month, REPORT)):
                prepare(node)
                for colours in ("light", "dark"):
                    take(browser, node, colours, pictures)
        finally:
            node.kill9()


if __name__ == "__main__":
    main()
