"""Helpers for a guest's actions on a phone, and for counting the taps."""

import re

from chromium import expect


def count_taps(page):
    """Starts counting taps on the café's pages in this tab. Returns a function that reads the count."""
    page.evaluate("""() => {
        sessionStorage.taps = 0;
        window.countTap ??= () => ++sessionStorage.taps;
        addEventListener("pointerdown", window.countTap, true);
    }""")
    return lambda: int(page.evaluate("sessionStorage.taps"))


def choose(page, product, *options):
    page.locator(".product-tile").filter(has=page.get_by_text(product, exact=True)).tap()
    for option in options:
        page.locator(".basket-dock").get_by_role("button", name=option).tap()


def basket_button(page):
    return page.get_by_role("button", name=re.compile("View basket|장바구니 보기"))


def order_button(page):
    return page.get_by_role("button", name=re.compile("Place order|주문하기"))


def order(page, *lines):
    """Each line is a product and its options."""
    for line in lines:
        choose(page, *line)
    basket_button(page).tap()
    order_button(page).tap()


def way_to_pay(page):
    """The sandbox's button. If its page was not ready in time: the link to it on the order's page."""
    return page.get_by_role("button", name="Pay", exact=True).or_(page.locator("a.pay"))


def pay(page):
    expect(way_to_pay(page)).to_be_visible()
    if "/ui/" in page.url:
        way_to_pay(page).tap()
    page.get_by_role("button", name="Pay", exact=True).tap()


def order_id_in(page):
    """Waits for the order's page."""
    page.wait_for_url(re.compile(r"/ui/order\?id=\d+#\w{32}$"))
    return int(re.search(r"id=(\d+)", page.url)[1])


def pickup_number(page):
    return int(page.locator(".called-number", has_text=re.compile("Pickup number|픽업 번호")).locator("strong").inner_text())
