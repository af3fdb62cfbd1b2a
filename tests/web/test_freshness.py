"""Within two heartbeats, a page is current or says that it is stale. Tested on a touch phone, with each role's token."""

import pytest
from chromium import PHONE, TOUCH, go_to
from crema import order_body
from people import People, sign_in
from playwright.sync_api import expect
from stalling_proxy import StallingProxy

SETTINGS = {"http.sseHeartbeatMs": 1000, "security.leewaySeconds": 0}
STAY = {"roomId": 1, "price": 2000, "hostId": 2, "guestId": 7, "startDate": "2099-01-01", "endDate": "2099-01-03"}
ROOM = [("/rooms", {"price": 1000, "hostId": 2})]
KITCHEN = [("/foodCatalogs", {"name": "toast", "stock": 100, "price": 1500}), ("/customers", {"name": "Kim", "address": "Seoul"})]
TOAST = ("/orders", {"qty": 1, "foodcaltalogid": 1, "customerid": 1})
COFFEE = ("/orders", order_body())

# Reader → claims, page, initial data, another user's action, and the content that appears once per action.
READERS = {
    "cafeteria customer": ({"phoneNumber": "01012345678"}, "my-orders", [], COFFEE, "li.order"),
    "cafeteria barista": ({}, "barista", [], COFFEE, ".a-drink"),
    "cafeteria manager": ({}, "barista", [], COFFEE, ".a-drink"),
    "cafeteria operator": ({}, "console/faults", [], ("/actuator/faults", {"target": "payment", "kind": "slow", "delayMaxMs": 1}), "td button"),
    "hotel guest": ({"guestId": 7}, "stays", ROOM, ("/books", STAY), "li.card h2"),
    "hotel host": ({"hostId": 2}, "host", ROOM, ("/books", STAY), "li.card h2"),
    "rewards customer": ({"customerId": 7}, "wallet", [], ("/missions", {"customerId": 7, "status": "Achieved"}), ".reward"),
    "breakfast customer": ({"customerid": 1}, "my-orders", KITCHEN, TOAST, "li.card"),
    "breakfast rider": ({}, "delivery", KITCHEN, TOAST, "li .what"),
    "preorder customer": ({"userId": 7}, "reservations", [], ("/preReservations", {"userId": 7, "cardNo": "1234567890129876"}), "li.card"),
}


class Shop:
    """A node that requires tokens."""

    def __init__(self, make_node, directory, system, settings):
        self.people = People(directory)
        self.node = make_node({**self.people.settings, **SETTINGS, **settings}, system=system)
        self.staff = {role: {"Authorization": f"Bearer {self.people.token(role)}"} for role in ("manager", "operator")}

    def ask(self, path, body=None, method="POST"):
        answer = self.node.request(method, path, json=body, headers=self.staff["operator" if path.startswith("/actuator") else "manager"])
        assert answer.ok, answer.text

    def sign_in(self, page, role, **claims):
        page.get_by_label("Token").fill(self.people.token(role, **claims))
        page.get_by_role("button", name="Sign in with this token").tap()
        expect(page.get_by_label("Token")).to_have_count(0)
        return page

    def revoke(self, page):
        """The node then answers as it does when a token has expired."""
        [cookie] = page.context.cookies()
        assert self.node.delete("/session", headers={"Cookie": f"{cookie['name']}={cookie['value']}", "Crema-Page": "1"}).ok


@pytest.fixture
def open_shop(make_node, tmp_path):
    own = {
        "breakfast": {"breakfast.autoShip": "false"},
        "cafeteria": {"faults.enabled": "true", "http.managementToken": "drill"},
        "hotel": {"hotel.rejectOverlaps": "false"},
    }
    return lambda system="cafeteria": Shop(make_node, tmp_path, system, own.get(system, {}))


@pytest.fixture
def on_phone(visit):
    return lambda node, path, **options: visit(node, path, **TOUCH, **options)


def warning(page):
    return page.get_by_text("this page is not up to date")


def expired(page):
    return page.get_by_role("heading", name="Your sign-in has expired")


@pytest.mark.parametrize("reader", READERS)
def test_each_role_sees_what_is_new_or_is_told_why_not(open_shop, on_phone, reader):
    (system, role), (claims, path, first, change, shown) = reader.split(), READERS[reader]
    shop = open_shop(system)
    for made in first:
        shop.ask(*made)
    page = shop.sign_in(on_phone(shop.node, path), role, **claims)
    expect(page.locator("main :is(.empty, p.good):visible").first).to_be_visible()
    shop.ask(*change)
    expect(page.locator(shown)).to_have_count(1)

    shop.revoke(page)
    expect(expired(page)).to_be_in_viewport()
    expect(page.locator(shown)).to_be_hidden()
    shop.ask(*change)
    shop.sign_in(page, role, **claims)
    expect(page.locator(shown)).to_have_count(2)

    shop.node.kill9()
    expect(warning(page)).to_be_in_viewport()
    expect(page.locator(".beside")).to_have_count(0)
    shop.node.start()
    expect(warning(page)).to_have_count(0)


@pytest.mark.parametrize("reader", [*READERS, *(f"{system} manager" for system in ("hotel", "rewards", "breakfast", "preorder"))])
def test_each_page_of_a_role_opens_and_fits(open_shop, on_phone, reader):
    system, role = reader.split()
    shop = open_shop(system)
    for other, (_, _, first, change, _) in READERS.items():
        for made in (*first, change) if other.startswith(system) and other.endswith(("customer", "guest")) else ():
            shop.ask(*made)
    page = shop.sign_in(on_phone(shop.node, ""), role, **READERS.get(reader, [{}])[0])
    _, *titles = page.locator("#menu a").all_text_contents()
    assert titles
    for title in titles:
        go_to(page, title)
        expect(page).to_have_title(f"{title} · Crema")
        expect(page.get_by_role("heading", level=1)).to_be_visible()
        expect(page.locator("main .loading:visible")).to_have_count(0)
        expect(page.locator("main .failure, .lost")).to_have_count(0)
        assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"], title


def test_a_board_whose_token_expires_says_so_and_misses_nothing(open_shop, on_phone):
    shop = open_shop()
    page = on_phone(shop.node, "barista")
    expect(page.get_by_label("Token")).to_be_visible()
    sign_in(page, shop.people.expiring(shop.people.token("barista"), 12))
    expect(expired(page)).to_be_in_viewport()
    shop.ask(*COFFEE)
    shop.sign_in(page, "barista")
    expect(page.locator(".a-drink")).to_be_visible()


def test_a_sign_in_is_renewed_in_place_in_all_tabs(open_shop, on_phone, check_accessibility):
    shop = open_shop()
    page = on_phone(shop.node, "sales")
    board = on_phone(shop.node, "barista", beside=page)
    expect(board.get_by_label("Token")).to_be_visible()
    shop.sign_in(page, "manager")
    page.get_by_label("Phone number").fill("010-12")
    shop.revoke(page)
    expect(expired(page)).to_be_visible()
    expect(expired(board)).to_be_visible()
    check_accessibility(page)
    shop.sign_in(page, "manager")
    expect(page.get_by_label("Phone number")).to_have_value("010-12")
    shop.ask(*COFFEE)
    expect(board.locator(".a-drink")).to_be_visible()

    shop.revoke(page)
    shop.sign_in(page, "manager", sub="somebody else")
    expect(page.get_by_label("Phone number")).to_have_value("")


def test_a_stream_that_a_proxy_stalls_is_noticed_and_replaced_by_reads(open_shop, on_phone, check_accessibility):
    shop = open_shop()
    with StallingProxy(shop.node) as proxy:
        page = shop.sign_in(on_phone(proxy, "barista"), "barista")
        shop.ask(*COFFEE)
        expect(page.locator(".a-drink")).to_have_count(1)
        proxy.flowing.clear()
        expect(warning(page)).to_be_in_viewport()
        shop.ask(*COFFEE)
        expect(page.locator(".a-drink")).to_have_count(2)
        check_accessibility(page)
        proxy.flowing.set()
        expect(warning(page)).to_have_count(0)


def test_a_page_that_opens_while_its_view_is_behind_catches_up(open_shop, on_phone):
    shop = open_shop()
    shop.ask(*COFFEE)
    page = on_phone(shop.node, "my-orders")
    with page.expect_response("**/events?*follow=true*"):
        shop.sign_in(page, "manager")
    page.route("**/mypages/search/*", lambda route: route.fulfill(json=[]), times=1)
    page.get_by_role("textbox").fill("01012345678")
    page.get_by_role("button", name="Go on").tap()
    expect(page.locator("li.order")).to_be_visible()


def test_a_tab_takes_the_stream_from_one_that_is_frozen(open_shop, on_phone):
    shop = open_shop()
    first = shop.sign_in(on_phone(shop.node, "barista"), "barista")
    expect(first.get_by_text("No new orders.")).to_be_visible()
    debugger = first.context.new_cdp_session(first)
    debugger.send("Debugger.enable")
    debugger.send("Debugger.pause")
    with first.context.expect_event("request", lambda request: "follow=true" in request.url and request.frame.page is not first):
        second = on_phone(shop.node, "barista", beside=first)
    expect(warning(second)).to_have_count(0)
    debugger.send("Debugger.disable")
    shop.ask(*COFFEE)
    for page in (first, second):
        expect(page.locator(".a-drink")).to_be_visible()


NOTE_TONES = """() => {
  window.tones = [];
  const { start } = OscillatorNode.prototype;
  OscillatorNode.prototype.start = function (at) { tones.push(this.frequency.value); start.call(this, at); };
}"""


@pytest.mark.parametrize("reader, cancel", [
    ("cafeteria barista", ("/orders/1", {"status": "OrderCanceled"}, "PATCH")),
    ("breakfast rider", ("/orders/1", None, "DELETE")),
], ids=["barista", "rider"])
def test_a_cancel_has_a_sound_of_its_own(open_shop, on_phone, reader, cancel):
    (system, role), (_, path, first, order, _) = reader.split(), READERS[reader]
    shop = open_shop(system)
    for made in first:
        shop.ask(*made)
    page = on_phone(shop.node, path)
    page.evaluate(NOTE_TONES)
    with page.expect_response("**/events?context=*"):
        shop.sign_in(page, role)
    page.get_by_role("heading", level=1).tap()
    expect(page.get_by_text("Tap anywhere once")).to_be_hidden()
    shop.ask(*order)
    expect(page.locator("li .what")).to_be_visible()
    shop.ask(*cancel)
    expect(page.get_by_text("Order #1 was canceled.")).to_be_in_viewport()
    assert page.evaluate("tones") == [1318, 1046, 523, 440, 349]


def test_an_operator_stops_a_context_by_touch(open_shop, on_phone):
    shop = open_shop()
    page = shop.sign_in(on_phone(shop.node, "console?context=drink"), "operator")
    drink = page.get_by_role("region", name="drink", exact=True)
    drink.get_by_role("button", name="Stop").tap()
    drink.get_by_role("button", name="Stop drink").tap()
    expect(drink.get_by_role("button", name="Start")).to_be_visible()
    drink.get_by_role("heading", name="drink", exact=True).scroll_into_view_if_needed()  # a tap may have scrolled past the top of the card
    expect(drink.get_by_role("button", name="Start")).to_be_in_viewport()
    drink.get_by_role("button", name="Start").tap()
    expect(drink.get_by_role("button", name="Stop", exact=True)).to_be_visible()
