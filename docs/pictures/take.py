#!/usr/bin/env python3
"""Takes the screenshots for the README and the docs from a running node. Run it after ./test.sh --all, which installs the browser:
    docs/pictures/take.py
"""

import contextlib
import datetime
import pathlib
import random
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
OF_CAFE = HERE.parents[1] / "examples/cafe/docs/pictures"
sys.path[:0] = [str(HERE.parents[1] / folder) for folder in ("tests/support", "examples/cafe/tests")]

import staff  # noqa: E402
from cafe import won  # noqa: E402
from chromium import PHONE, chromium  # noqa: E402
from crema import SETTABLE_CLOCK, Node, barrier, id_of, place, set_clock, set_status  # noqa: E402
from microservices import Microservices  # noqa: E402

SIZE = {"width": 1100, "height": 800}
PRODUCTS = ["coffee", "latte", "mocha", "coffee", "green tea", "latte", "coffee"]


def order_some(node):
    orders = [place(node, f"0101234{i:04}", product=product, qty=1 + i % 2) for i, product in enumerate(PRODUCTS)]
    barrier(node)
    for made, id in enumerate(orders[:4]):
        set_status(node, f"/drinks/{id}", "Receipted")
        if made < 2:
            set_status(node, f"/drinks/{id}", "Made")
    barrier(node)


TODAY = (datetime.datetime.now(datetime.UTC).replace(day=1, hour=3) + datetime.timedelta(days=32)).replace(day=24)  # the clock only goes forward
SHOP = {"name": "Café Namsan", "address": "12 Sowol-ro, Jung-gu, Seoul", "taxId": "123-45-67890", "currency": "KRW", "timeZone": "Asia/Seoul",
        "taxRate": 10, "cashFloat": won(100000)}
MENU = [("Coffee", "Americano", 4000), ("Coffee", "Latte", 4500), ("Coffee", "Mocha", 5000), ("Coffee", "Flat white", 4800),
        ("Tea and more", "Green tea", 4500), ("Tea and more", "Hot chocolate", 5000), ("Tea and more", "Lemonade", 5500)]
OPTIONS = {"Iced": 500, "Large": 1000, "Extra shot": 500}
COLOURS = [("#dfe7e2", "#3b2113"), ("#f1dfc8", "#c08a58"), ("#e9d3cd", "#7a4630"), ("#d9e1ea", "#d3a877"), ("#e4ead0", "#9db04f"),
           ("#efd9c9", "#5d3223"), ("#d5e9ec", "#f2d455")]  # colours of the table and the drink
# In place of a photo: a cup from above.
DRAW_A_CUP = """([table, drink]) => {
  const canvas = Object.assign(document.createElement("canvas"), { width: 320, height: 320 }), pen = canvas.getContext("2d");
  const fill = (colour, ...shape) => { pen.fillStyle = colour; pen.beginPath(); pen.roundRect(...shape); pen.fill(); };
  const disc = (colour, r) => fill(colour, 160 - r, 160 - r, 2 * r, 2 * r, r);
  disc(table, 320);
  Object.assign(pen, { shadowColor: "#0004", shadowBlur: 10, shadowOffsetY: 3 });
  disc("#f8f6f2", 73), fill("#fff", 200, 151, 42, 18, 8), disc("#fff", 55), disc(drink, 46);
  return canvas.toDataURL("image/jpeg", 0.9);
}"""
GUEST_KEY = "5f" * 16


def open_a_cafe(node, blank_page):
    """Sells for some weeks, and leaves a few orders on the board. Returns the id of a guest's order."""
    node.post("/shops", json=SHOP).raise_for_status()
    for (category, name, price), colours in zip(MENU, COLOURS):
        picture = id_of(node.post("/pictures", json={"dataUrl": blank_page.evaluate(DRAW_A_CUP, list(colours))}).headers["Location"])
        options = [{"name": option, "price": won(extra)} for option, extra in OPTIONS.items() if category == "Coffee"]
        node.post("/products", json={"productName": name, "price": won(price), "category": category, "options": options, "pictureId": picture}).raise_for_status()
    chance = random.Random(1)

    def sell(steps, note=None):
        lines, amt = [], 0
        for product_id, (category, _, price) in chance.sample(list(enumerate(MENU, 1)), chance.randint(1, 2)):
            options = chance.sample(list(OPTIONS), chance.randint(1, 2)) if category == "Coffee" else []
            lines.append({"productId": product_id, "qty": chance.choice([1, 1, 2]), "options": options})
            amt += lines[-1]["qty"] * (price + sum(map(OPTIONS.get, options)))
        body = {"lines": lines, "amt": won(amt), "dining": chance.choice(["EatIn", "TakeAway"]), **({"note": note} if note else {})}
        order = id_of(node.post("/orders", json=body, headers={"Crema-Guest-Key": GUEST_KEY}).headers["Location"])
        node.post(f"/orders/{order}/pay", json={"paymentMethod": chance.choice(["Cash", "Terminal", "Terminal"]), "amt": won(amt)}).raise_for_status()
        barrier(node)
        for status in ("Receipted", "Made", "HandedOver")[:steps]:
            set_status(node, f"/drinks/{order}", status).raise_for_status()
        return order

    for day in (TODAY.replace(day=n) - datetime.timedelta(hours=1) for n in range(1, TODAY.day + 1)):
        set_clock(node, day)
        orders = [sell(3) for _ in range(chance.randint(6, 10) * (2 if day.weekday() < 5 else 1))]
    node.post(f"/orders/{orders[-1]}/refund", json={"reason": "Wrong order"}).raise_for_status()
    for minutes, steps, note in ((8, 2, None), (7, 2, None), (5, 1, "Less ice, please"), (4, 1, None), (2, 0, None), (1, 0, "Extra hot")):
        set_clock(node, TODAY - datetime.timedelta(minutes=minutes))
        orders.append(sell(steps, note))
    barrier(node)
    return orders[-6]


def crash_a_payment(page):
    page.get_by_role("button", name="Crash “payment”").click()
    page.get_by_text("message sent").wait_for()
    page.get_by_text("Done. It has the id").wait_for(state="hidden")


# Each page's URL, and the actions to perform before the screenshot.
PICTURES = {
    "barista": ("barista", lambda page: page.get_by_text("Green tea").wait_for()),
    "welcome": ("", crash_a_payment),
    "invariants": ("console/invariants", lambda page: page.get_by_text("All invariants hold.").wait_for()),
}
STAFF = {
    "barista": ("barista", lambda page: page.get_by_text("Extra hot").wait_for()),
    "products": ("products", lambda page: page.get_by_role("button", name="Latte").click()),
    "counter": ("counter", lambda page: staff.choose(page, ("Latte", "Iced"), ("Mocha", "Large"))),
    "day": ("day", lambda page: page.get_by_label("Cash counted").fill(staff.figure(page, "Cash expected").inner_text()[1:])),
    "report": ("report", lambda page: page.get_by_text("Latte").wait_for()),
}


def choose_an_iced_latte(page):
    for name in ("Latte", "Iced"):
        page.get_by_role("button", name=name).click()


def take(browser, node, pictures, schemes=("light",), size=SIZE, time=None):
    for colours in schemes:
        context = browser.new_context(viewport=size, color_scheme=colours, locale="en-GB", reduced_motion="reduce")
        if time:
            context.clock.set_system_time(time)
        for name, (path, act) in pictures.items():
            page = context.new_page()
            page.goto(f"{node.base}/ui/{path}")
            act(page)
            for picture in page.locator(".product-picture").all():
                if picture.is_visible() and picture.bounding_box()["y"] < size["height"]:
                    picture.locator("img").wait_for()
            page.screenshot(path=(OF_CAFE if node.system == "cafe" else HERE) / f"{name}-{colours}.png")
            page.close()
        context.close()


@contextlib.contextmanager
def new_node(system, settings):
    with tempfile.TemporaryDirectory() as directory:
        node = Node(directory, settings, system=system).start()
        try:
            yield node
        finally:
            node.kill9()


@contextlib.contextmanager
def without_a_barista():
    with tempfile.TemporaryDirectory() as directory:
        with Microservices(directory, settings={"cluster.startCommand": "./run.sh --services --only {node}"}).start() as system:
            system.nodes["drink"].kill9()
            system.await_down("drink")
            for product in PRODUCTS:
                place(system.gateway, product=product)
            yield system


def main():
    with chromium() as browser:
        with new_node("cafeteria", {"faults.enabled": "true"}) as node:  # as run.sh starts it
            order_some(node)
            take(browser, node, PICTURES, ("light", "dark"))
        with without_a_barista() as system:
            overview = ("console", lambda page: page.get_by_text(f"{len(PRODUCTS)} waiting").wait_for())
            take(browser, system.gateway, {"overview": overview}, ("light", "dark"), size={**SIZE, "width": 1280})
        with new_node("cafe", {**SETTABLE_CLOCK, "http.quota.enabled": "false"}) as node:  # one guest places all orders
            order = f"order?id={open_a_cafe(node, browser.new_page())}#{GUEST_KEY}"
            guest = {"shop": ("shop", choose_an_iced_latte), "order": (order, lambda page: page.locator(".is-ready").wait_for())}
            take(browser, node, STAFF, time=TODAY)
            take(browser, node, guest, size=PHONE, time=TODAY)


if __name__ == "__main__":
    main()
