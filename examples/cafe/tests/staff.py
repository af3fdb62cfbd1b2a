"""Helpers for the owner's and staff's pages, in English and at tablet width or wider. Each function first navigates to its page.

Amounts are given as people type them. A line is a product's name, or a tuple of it and its options: ("Latte", "Iced").
"""

import re

from chromium import expect, expect_change

TABLET = {"size": {"width": 1180, "height": 820}, "has_touch": True}  # options of `visit`
SHOP_LABELS = {"name": "Name of the café", "address": "Street address", "tax_id": "Tax ID", "tax_rate": "Tax rate", "zone": "Time zone",
               "day_ends_at": "The business day ends at", "cash_float": "Starting cash", "take_away_rate": "Take-away tax"}


def go(page, path):
    url = f"{page.url.partition('/ui/')[0]}/ui/{path}"
    if page.url.partition("?")[0] != url:
        page.goto(url)


def button(within, name):
    return within.get_by_role("button", name=name, exact=True)


def set_up(page, currency="KRW", hours=None, **fields):
    """`fields`: see SHOP_LABELS. `hours`: ("08:00", "01:00"), for every day."""
    go(page, "set-up")
    page.get_by_label("Currency").select_option(currency)
    for name, value in fields.items():
        page.get_by_label(SHOP_LABELS[name]).fill(str(value))
    if hours:
        page.get_by_label("Always open").uncheck()
        page.get_by_label("Mon opens").fill(hours[0])
        page.get_by_label("Mon closes").fill(hours[1])
        button(page, "Copy Mon to all open days").click()
    with expect_change(page):
        button(page, "Save").click()
    expect(page.get_by_text("Saved.").last).to_be_visible()


def product(page, name):
    """The product's entry in a list."""
    return page.get_by_role("listitem").filter(has=page.get_by_text(name, exact=True))


def add_product(page, name, price, category="", options=(), tax_rate="", picture=None, ticks=()):
    """`options`: (name, price) or (name, price, group). `picture`: a file. `ticks`: the labels of checkboxes."""
    go(page, "products")
    button(page, "New product").click()
    for label, value in {"Product name": name, "Price": price, "Category": category, "Tax rate": tax_rate}.items():
        page.get_by_label(label).fill(str(value))
    for number, option in enumerate(options, 1):
        button(page, "Add an option").click()
        for label, value in zip(("Option", "Surcharge", "Group"), option):
            page.get_by_label(f"{label} {number}", exact=True).fill(str(value))
    for label in ticks:
        page.get_by_label(label).check()
    if picture:
        page.get_by_label("Choose a photo").set_input_files(picture)
        expect(page.get_by_alt_text("Picture")).to_be_visible()
    button(page, "Add to the menu").click()
    expect(page.get_by_label("Product name")).to_have_count(0)
    expect(product(page, name)).to_be_visible()


def choose(page, *lines):
    """Adds to the counter's basket: one tap for each product and option."""
    go(page, "counter")
    for line in lines:
        name, *options = (line,) if isinstance(line, str) else line
        page.locator(".product-tile").filter(has=page.get_by_text(name, exact=True)).click()
        for option in options:
            page.locator(".option-chips").get_by_role("button", name=option).click()


def pay(page, method, received=None):
    """`method`: Cash, Terminal or Provider."""
    button(page, {"Cash": "Cash", "Terminal": "Card", "Provider": "QR code"}[method]).click()
    if method == "Terminal":
        button(page, "The card was approved").click()
    elif received:
        page.get_by_label("Cash received").fill(str(received))
        button(page, "Take cash").click()
    elif method == "Cash":
        button(page, "Exact amount").click()


def sell(page, lines, method="Cash", received=None, note=None):
    """Returns the order's id. With the provider, the page then shows the QR code of the order's paymentUrl."""
    choose(page, *lines)
    if note:
        page.get_by_label("Note").fill(note)
    pay(page, method, received)
    return int(page.locator(".order-panel").get_attribute("data-order"))


def pickup_number(page):
    """The pickup number of the displayed order, once it is paid."""
    shown = page.locator(".order-head strong")
    expect(shown).to_have_text(re.compile(r"^\d+$"))
    return int(shown.inner_text())


def instruction(page):
    """The page's payment instruction, such as "Change: ₩500"."""
    return page.locator(".order-panel > .instruction")


def take_payment(page, order, method="Cash", received=None):
    """Takes payment for a guest's unpaid order. Returns its pickup number."""
    go(page, "counter")
    page.get_by_role("button", name="Unpaid").click()
    page.locator(".entry").get_by_text(f"#{order}", exact=True).click()
    pay(page, method, received)
    number = pickup_number(page)
    button(page, "New order").click()
    return number


def ticket(page, pickup, column="New"):
    number = page.locator(".ticket-head").get_by_text(str(pickup), exact=True)
    return page.get_by_role("region", name=column).get_by_role("button").filter(has=number)


def make(page, pickup, hands_over=True):
    go(page, "barista")
    for column in ("New", "Being made", "Ready")[:3 if hands_over else 2]:
        ticket(page, pickup, column).click()
        expect(ticket(page, pickup, column)).to_have_count(0)


def begin_refund(page, pickup, reason, only=None):
    """Returns the button that refunds. `only`: {index of a line: quantity}; by default all that is left."""
    go(page, f"receipts?pickup={pickup}")
    page.locator(".entry").first.click()
    button(page, "Refund").click()
    page.get_by_label("Reason").fill(reason)
    for at, line in enumerate(page.locator(".how-many").all() if only else []):
        for _ in range(int(line.locator("output").inner_text()) - only.get(at, 0)):
            button(line, "One less").click()
    return page.locator(".order-panel [type=submit]")


def refund(page, pickup, reason, only=None):
    """Refunds an order of the latest day. Returns the instruction for paying the money back."""
    begin_refund(page, pickup, reason, only).click()
    return instruction(page).inner_text()


def figure(page, name):
    """A figure of the day or the report: "Net sales", "Refunds", "Tax", "Cash expected", "Difference"."""
    return page.locator(f"dt:text-is('{name}') + dd")


def close_day(page, counted, note=""):
    """The page then shows the closed day."""
    go(page, "day")
    page.get_by_label("Cash counted").fill(str(counted))
    page.get_by_label("Note").fill(note)
    button(page, "Close the day").click()
    page.get_by_role("button", name=re.compile(r"^Close .*\?")).click()
    expect(figure(page, "Closed at").first).to_be_visible()
