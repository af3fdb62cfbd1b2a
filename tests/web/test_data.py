"""The console's Data page. It is generated from the declaration, so it must work for every system."""

import pytest
from playwright.sync_api import expect

from chromium import PHONE
from crema import barrier, drink_of, order_body, place, wait_until
from resources import create
from wrk import wrk

SYSTEMS = ["breakfast", "cafeteria", "hotel", "preorder", "rewards"]


def collections_of(document):
    return [name for name in (path.strip("/") for path in document["paths"]) if f"{name}Page" in document["components"]["schemas"]]


def examples_of(document, collection):
    """Example values that a POST would accept, or None if there are none."""
    post = document["paths"][f"/{collection}"].get("post")
    return post and next(iter(post["requestBody"]["content"]["application/json"]["examples"].values()))["value"]


def fill(page, values):
    for name, value in values.items():
        field = page.get_by_label(name, exact=True)
        if field.get_attribute("type") == "checkbox":
            field.set_checked(value)
        elif field.evaluate("e => e.tagName") == "SELECT":
            field.select_option(str(value))
        else:
            field.fill(str(value))


@pytest.mark.parametrize("system", SYSTEMS)
def test_every_collection_of_every_system(make_node, visit, system):
    node = make_node(system=system)
    document = node.get("/openapi.json").json()
    page = visit(node, "console/data")
    for collection in collections_of(document):
        page.get_by_role("link", name=collection, exact=True).click()
        values = examples_of(document, collection)
        if values:
            page.get_by_role("link", name="New ").click()
            fill(page, values)
            page.get_by_role("button", name="New ").click()
            expect(page.get_by_role("heading", level=1)).to_have_text(f"Data / {collection} / 1")
            expect(page.get_by_role("heading", name="Recorded events")).to_be_visible()
            page.get_by_role("link", name=collection, exact=True).click()
            expect(page.get_by_role("row").nth(1)).to_be_visible()
        page.get_by_role("link", name="Data", exact=True).first.click()


def test_a_row_is_changed_and_tells_what_happened(node, visit, phone, check_accessibility):
    order_id = drink_of(node, place(node, phone))
    page = visit(node, f"console/data/drinks/{order_id}")
    made = page.get_by_role("button", name="Made")
    made.click()
    expect(page.get_by_text("PaymentApproved").first).to_be_visible()  # rejected, with the reason
    page.get_by_role("button", name="Receipted").click()
    expect(page.get_by_role("link", name="Receipted")).to_be_visible()
    made.click()
    expect(page.get_by_role("link", name="Made")).to_be_visible()
    assert node.get(f"/drinks/{order_id}").json()["status"] == "Made"
    check_accessibility(page)


def test_a_row_of_a_view_has_no_events_and_no_trace(node, visit, phone):
    order_id = place(node, phone)
    page = visit(node, "console/data")
    expect(page.get_by_role("listitem").filter(has_text="mypages")).to_contain_text("view, read only")
    page = visit(node, f"console/data/mypages/{order_id}")
    expect(page.get_by_role("definition").filter(has_text=phone)).to_be_visible()
    expect(page.locator("[aria-busy=true]")).to_have_count(0)
    expect(page.get_by_role("main").get_by_role("link")).to_have_text(["Data", "mypages"])


def test_a_long_history_can_be_read_to_its_end(make_node, visit):
    node = make_node(system="breakfast")
    food = create(node, "/foodCatalogs", {"name": "toast", "stock": 0, "price": 1})[0]
    for stock in range(1, 230):
        assert node.patch(f"/foodCatalogs/{food}", json={"stock": stock}).ok
    for _ in range(500):  # so that these events are not the recent ones
        create(node, "/customers", {"name": "Kim"})
    page = visit(node, f"console/data/foodCatalogs/{food}")
    history = page.locator(".history li")
    expect(history).to_have_count(200)
    newest = page.get_by_role("link", name="Begin with the newest").get_attribute("href")
    page.get_by_role("button", name="Show later events").click()
    expect(history).to_have_count(230)
    expect(page.get_by_role("button", name="Show later events")).to_have_count(0)

    page.goto(node.base + newest)
    facts = page.locator(".facts-line")
    for first, count in ((229, 100), (129, 100), (29, 30)):
        expect(facts.first).to_contain_text(f"stock {first} ")
        expect(facts).to_have_count(count)
        if count == 100:
            page.get_by_role("link", name="Older events").click()
    expect(page.get_by_text("There are no older events.")).to_be_visible()


def test_what_is_rejected_is_shown_at_its_field(node, visit, phone):
    page = visit(node, "console/data/orders/new")
    fill(page, {"phoneNumber": phone, "productName": "coffee", "qty": 2, "amt": 1000})
    page.get_by_label("qty").evaluate("e => e.removeAttribute('max')")
    page.get_by_label("qty").fill("1000001")
    page.get_by_role("button", name="New order").click()
    expect(page.get_by_label("qty")).to_have_attribute("aria-invalid", "true")


def test_a_form_sends_only_what_was_changed_in_it(make_node, visit):
    node = make_node(system="breakfast")
    food = create(node, "/foodCatalogs", {"name": "toast", "stock": 100, "price": 1500})[0]
    customer = create(node, "/customers", {"name": "Kim"})[0]
    page = visit(node, f"console/data/foodCatalogs/{food}")
    page.locator("summary", has_text="Change").click()
    form = page.get_by_role("group").filter(has_text="Change")
    sold = lambda qty: create(node, "/orders", {"qty": qty, "foodcaltalogid": food, "customerid": customer})  # noqa: E731
    form.get_by_label("price").fill("1600")
    sold(30)
    form.get_by_role("button", name="Change").click()
    expect(page.get_by_text("Saved.")).to_be_visible()
    now = node.get(f"/foodCatalogs/{food}").json()
    assert (now["stock"], now["price"]) == (70, 1600)
    expect(form.get_by_label("stock")).to_have_value("70")
    form.get_by_label("stock").fill("120")
    sold(10)
    form.get_by_role("button", name="Change").click()
    expect(form).to_contain_text("Somebody else has changed this to 60 meanwhile. Send again to make it 120.")
    form.get_by_role("button", name="Change").click()
    expect(page.get_by_role("definition").filter(has_text="120")).to_be_visible()


def test_a_finder_and_its_link(node, visit, phone):
    orders = [place(node, phone) for _ in range(3)]
    page = visit(node, "console/data/orders")
    page.locator("summary", has_text="Find").click()
    fill(page, {"phoneNumber": phone})
    page.get_by_role("button", name="Find").click()
    expect(page.get_by_text("3 rows")).to_be_visible()
    shared = visit(node, page.url.split("/ui/")[1])
    for order_id in orders:
        expect(shared.get_by_role("link", name=str(order_id), exact=True)).to_be_visible()


def test_filters_and_sorting_make_the_list_its_file_and_its_link(make_node, visit, check_accessibility):
    node = make_node()
    for product, amt in (("tea", 300), ("tea", 100), ("coffee", 400), ("tea", 200)):
        place(node, product=product, amt=amt)
    page = visit(node, "console/data/orders")
    for field, sign, value in (("productName", "=", "tea"), ("amt", ">", "100"), ("createTime", "≥", "2020-01-01T00:00")):
        page.get_by_role("combobox", name="Field").select_option(field)
        page.get_by_role("combobox", name="Comparison").select_option(label=sign)
        page.get_by_label("Value").fill(value)
        page.get_by_role("button", name="Add filter").click()
    expect(page.get_by_role("rowheader")).to_have_text(["1", "4"])
    by_amount = page.get_by_role("button", name="amt", exact=True)
    by_amount.click()
    expect(page.get_by_role("rowheader")).to_have_text(["4", "1"])
    expect(by_amount).to_be_focused()
    with page.expect_download() as saved:
        page.get_by_role("button", name="Export as CSV").click()
    assert [line.split(",")[0] for line in saved.value.path().read_text().splitlines()[1:]] == ["4", "1"]
    shared = visit(node, page.url.split("/ui/")[1], language="ko-KR", colours="dark", size=PHONE)
    shared.get_by_role("button", name="productName = tea 삭제").click()
    expect(shared.get_by_role("rowheader")).to_have_text(["4", "1", "3"])
    check_accessibility(shared)


def test_a_long_list_scrolls_to_its_end_and_stays_up_to_date(make_node, visit, tmp_path, phone):
    node = make_node()
    wrk(tmp_path, node.base + "/orders", order_body(), 3)
    barrier(node)
    last = place(node, phone)  # rejected orders may have left gaps in the ids
    page = visit(node, "console/data/orders")
    newest = page.get_by_role("link", name=str(last), exact=True)
    expect(newest).to_be_visible()
    assert page.get_by_role("row").count() < 100
    rows = page.get_by_role("region", name="Rows of orders")
    rows.evaluate("e => e.scrollTo(0, e.scrollHeight)")
    expect(page.get_by_role("link", name="1", exact=True)).to_be_visible()
    notice = page.get_by_role("button", name="new: to the top")

    def notices_an_order():  # a page of rows that is still loading counts the order without a notice
        nonlocal last
        last = place(node, phone)
        return notice.is_visible()

    wait_until(notices_an_order, "the notice of new rows", pause_s=0.5)
    notice.click()
    expect(page.get_by_role("link", name=str(last), exact=True)).to_be_visible()
    node.kill9()
    node.start()
    last = place(node, phone)
    expect(page.get_by_role("link", name=str(last), exact=True)).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
def test_it_can_be_used_by_everybody(node, visit, phone, colours, check_accessibility):
    order_id = place(node, phone)
    for path in ("console/data", "console/data/orders", "console/data/orders/new", f"console/data/orders/{order_id}"):
        page = visit(node, path, colours=colours, size=PHONE, language="ko-KR")
        expect(page.get_by_role("heading", level=1)).to_be_visible()
        expect(page.get_by_text("불러오는 중")).to_have_count(0)
        check_accessibility(page)
        assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"], path
