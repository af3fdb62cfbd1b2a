"""The welcome page: a one-click order, its steps, recovery from a failure, and sign-in."""

from types import SimpleNamespace

import pytest
from chromium import PHONE, TOUCH
from crema import all_events, run, total
from playwright.sync_api import expect
from resources import create, find

FIRST = {  # system → label of the first button, contexts involved, and a context that can be stopped meanwhile
    "cafeteria": ("Order a coffee", ["order", "payment", "sale", "drink", "customercenter"], "drink"),
    "hotel": ("Book a room", ["book", "pay", "alarm"], "alarm"),
    "rewards": ("Achieve a mission", ["mission", "reward", "wallet"], "wallet"),
    "breakfast": ("Order a toast", ["order", "foodCatalog", "pay", "delivery"], "delivery"),
    "preorder": ("Reserve a phone", ["prereservation", "payment", "receipt"], "receipt"),
}


def actor(page, name):
    return page.locator(".actor").filter(has=page.locator("strong", has_text=name)).first


@pytest.mark.parametrize("system", FIRST)
def test_nothing_is_lost_while_a_context_is_stopped(make_node, visit, system):
    button, actors, stopped = FIRST[system]
    node = make_node(system=system)
    page = visit(node)
    page.get_by_role("button", name=button).click()
    for name in actors:
        expect(actor(page, name)).to_contain_text("✓")

    expect(page.get_by_role("button", name="Crash “")).to_have_count(0)  # fault injection is off
    page.get_by_role("button", name=f"Stop “{stopped}”").click()
    page.get_by_role("button", name="Order again").click()
    expect(actor(page, stopped)).to_contain_text("waits on disk")
    page.get_by_role("button", name=f"Start “{stopped}” again").click()
    expect(page.get_by_text("Nothing was lost.")).to_be_visible()
    expect(actor(page, stopped)).to_contain_text("✓")


@pytest.mark.parametrize("system", FIRST)
def test_a_crashed_actor_is_restarted_and_the_order_succeeds(make_node, visit, system):
    page = visit(make_node({"faults.enabled": "true"}, system=system))
    page.get_by_role("button", name="Crash “").click()
    expect(page.locator(".actor").filter(has_text="its supervisor restarted it")).to_have_count(1)
    for name in FIRST[system][1]:
        expect(actor(page, name)).to_contain_text("✓")


@pytest.mark.parametrize("system, path, row", [
    ("hotel", "/rooms", {"price": 1000, "hostId": 2}),
    ("breakfast", "/foodCatalogs", {"name": "toast", "stock": 100, "price": 1500}),
])
def test_no_sample_order_is_placed_once_the_system_is_set_up(make_node, visit, system, path, row):
    node = make_node(system=system)
    page = visit(node, **TOUCH)
    button = page.get_by_role("button", name=FIRST[system][0])
    expect(button).to_be_visible()
    assert node.post(path, json=row).ok
    before = len(all_events(node))
    button.tap()
    expect(page.get_by_text("places no sample order")).to_be_visible()
    expect(button).to_have_count(0)
    assert len(all_events(node)) == before


def test_the_first_real_room_has_none_of_the_sample_bookings(make_node, visit):
    node = make_node(system="hotel")
    page = visit(node)
    page.get_by_role("button", name="Book a room").click()
    expect(actor(page, "book")).to_contain_text("✓")
    room, _ = create(node, "/rooms", {"price": 900, "hostId": 2})
    assert total(node, "books") == 1 and find(node, "books", "findByRoomId", roomId=room) == {}


def test_of_several_systems_each_first_page_links_to_all(make_node, visit, check_accessibility):
    node = make_node(system="--all")
    page = visit(SimpleNamespace(base=f"{node.base}/cafeteria"), size=PHONE)
    systems = page.get_by_role("navigation", name="Systems on this node").get_by_role("link")
    expect(systems).to_have_text(sorted(FIRST))
    check_accessibility(page)
    systems.filter(has_text="hotel").click()
    expect(page.get_by_role("button", name=FIRST["hotel"][0])).to_be_visible()
    expect(systems.filter(has_text="hotel")).to_have_attribute("aria-current", "true")


def test_a_killed_node_comes_back_with_the_order(make_node, visit):
    node = make_node({"http.managementToken": "nobody-here-has-it"})
    page = visit(node)
    page.get_by_role("button", name="Order a coffee").click()
    expect(actor(page, "drink")).to_contain_text("✓")
    expect(page.get_by_text("kill -9")).to_be_visible()  # this client may not stop a context
    node.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    node.start()
    expect(page.get_by_text("Your order is still here.")).to_be_visible()
    page.reload()
    expect(actor(page, "drink")).to_contain_text("✓")


def test_who_signs_in_with_a_token_comes_to_the_page_that_he_wanted(make_node, tmp_path, visit, check_accessibility):
    secrets = tmp_path / "secrets"
    token = run("token", secrets, "--role", "barista").stdout.strip()
    page = visit(make_node({"security.keysFile": secrets / "tokens.json"}), "barista?signIn=rejected")
    expect(page.get_by_role("alert")).to_contain_text("You are not signed in")  # rejected by the issuer
    check_accessibility(page)
    page.get_by_label("Token").fill("eyNot.a.token")
    page.get_by_role("button", name="Sign in with this token").click()
    expect(page.get_by_text("This token was rejected")).to_be_visible()
    page.get_by_label("Token").fill(token)
    page.get_by_role("button", name="Sign in with this token").click()
    expect(page.get_by_role("heading", name="Barista")).to_be_visible()
    page.get_by_role("button", name="Sign out").click()
    expect(page.get_by_label("Token")).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("language", ["en-GB", "ko-KR"])
def test_everybody_can_use_it(node, visit, check_accessibility, language, colours):
    page = visit(node, language=language, colours=colours, size=PHONE)
    page.locator(".first-steps button").first.click()
    expect(actor(page, "drink")).to_contain_text("✓")
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
