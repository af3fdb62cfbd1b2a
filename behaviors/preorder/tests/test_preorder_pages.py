"""The pre-order pages: a phone is reserved and paid in one step, and its receipt shows the delivery date."""

import re

import pytest
from chromium import PHONE, TOUCH, expect_transient
from crema import barrier
from people import People, enter, sign_in
from playwright.sync_api import Locator, expect
from resources import create, find

SYSTEM = "preorder"
PAGES = ["reserve", "reserve/1", "reservations", "receipt"]
CARD, MASKED = "1234-5678-9012-9876", "1234-****-****-9876"


@pytest.fixture
def user(rng):
    """A number that no other test uses."""
    return rng.randrange(10**6, 10**12)


def reserve(page, press=Locator.click):
    page.get_by_label("Delivery address").fill("Seoul")
    page.get_by_label("Card number").fill(CARD)
    press(page.get_by_role("button", name="Reserve and pay"))


def reservation(node, user):
    """Creates a reservation, and waits for its receipt."""
    reservation_id, _ = create(node, "/preReservations", {"userId": user, "productName": "Crema One", "cardNo": CARD})
    barrier(node)
    assert node.get(f"/myReservations/{reservation_id}").json().get("receiptId")
    return reservation_id


def test_a_phone_is_reserved_and_its_receipt_says_when_it_comes(node, visit, user):
    page = visit(node, "reserve")
    page.get_by_role("link", name="Reserve Crema Fold").click()
    reserve(enter(page, user))
    expect(page.get_by_text("Your phone is expected on")).to_be_visible()
    expect(page.get_by_text(MASKED)).to_be_visible()
    page.get_by_role("link", name="My reservations").first.click()
    expect(page.get_by_role("listitem").filter(has_text="Crema Fold")).to_contain_text("Expected on")


def test_a_card_number_is_seen_whole_only_while_it_is_typed(node, visit, user):
    page = enter(visit(node, "reserve/1"), user)
    card = page.get_by_label("Card number")
    card.fill("12345")
    page.get_by_role("button", name="Reserve and pay").click()
    assert "12 to 19 digits" in card.evaluate("input => input.validationMessage")
    card.fill(CARD)
    page.get_by_label("Delivery address").focus()
    expect(card).to_have_value(MASKED)
    card.focus()
    expect(card).to_have_value("")
    reserve(page)
    expect(page.get_by_text(MASKED)).to_be_visible()
    digits = CARD.replace("-", "")
    kept = page.evaluate("JSON.stringify([{...localStorage}, {...sessionStorage}, history.state, location.href, document.documentElement.outerHTML])")
    assert CARD not in kept and digits not in kept


def test_the_receipt_follows_as_soon_as_it_can(make_node, visit, user):
    node = make_node()
    node.context("receipt").stop()
    page = enter(visit(node, "reserve/1"), user)
    reserve(page)
    expect(page.get_by_text("is on its way")).to_be_visible()
    node.context("receipt").start()
    expect(page.get_by_text("Your phone is expected on")).to_be_visible()


def test_a_paid_reservation_has_its_receipt_while_the_view_is_stopped(make_node, visit, user):
    node = make_node()
    node.context("myreservation").stop()
    page = enter(visit(node, "reserve/1"), user)
    reserve(page)
    expect(page.locator(".receipt")).to_contain_text(re.compile(f"Your phone is expected on.*Crema One.*{re.escape(MASKED)}"))
    page.get_by_role("main").get_by_role("link", name="My reservations").click()
    expect(page.get_by_text("This cannot be shown right now.")).to_be_visible()
    expect(page.get_by_text("This page may lack the latest changes.")).to_be_visible()
    node.context("myreservation").start()
    expect(page.get_by_role("heading", name="Crema One")).to_be_visible()
    expect(page.get_by_text("This page may lack")).to_have_count(0)


def test_nothing_is_charged_for_an_address_of_spaces(node, visit, user):
    page = enter(visit(node, "reserve/1"), user)
    page.get_by_label("Delivery address").fill("   ")
    page.get_by_label("Card number").fill(CARD)
    page.get_by_role("button", name="Reserve and pay").click()
    expect(page.get_by_text("Spaces alone do not count.")).to_be_visible()
    rejected = node.post("/preReservations", json={"userId": user, "userAddress": " \u3000"})
    assert (rejected.status_code, rejected.json()["field"]) == (422, "userAddress")
    assert find(node, "myReservations", "findByUserId", userId=user) == {}


def test_a_second_cancellation_is_explained(node, visit, user):
    reservation_id = reservation(node, user)
    page = enter(visit(node, "reservations"), user)

    def cancel_it_first(route):
        assert node.delete(f"/preReservations/{reservation_id}").ok
        route.continue_()

    page.route(f"**/preReservations/{reservation_id}", cancel_it_first)
    page.get_by_role("button", name="Cancel", exact=True).click()
    with expect_transient(page, ".notice", "This reservation was already cancelled."):
        page.get_by_role("button", name="Cancel this reservation").click()


def test_a_reservation_is_cancelled_and_stays_in_the_list(node, visit, user):
    reservation_id = reservation(node, user)
    page = enter(visit(node, "reservations"), user)
    page.get_by_role("button", name="Cancel", exact=True).click()
    page.get_by_role("button", name="Keep it").click()
    page.get_by_role("button", name="Cancel", exact=True).click()
    page.get_by_role("button", name="Cancel this reservation").click()
    expect(page.get_by_role("listitem").filter(has_text="Crema One")).to_contain_text("Cancelled")
    assert node.get(f"/preReservations/{reservation_id}").status_code == 404


def test_a_reservation_outlives_a_killed_node(make_node, visit, user):
    node = make_node()
    page = enter(visit(node, "reserve/1"), user)
    node.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    node.start()
    expect(page.get_by_text("Connection lost")).not_to_be_visible()
    reserve(page)
    expect(page.get_by_text("Your phone is expected on")).to_be_visible()
    assert node.get("/payments").json()["page"]["totalElements"] == 1


def test_a_customer_who_signed_in_reserves_for_himself(make_node, tmp_path, visit, user):
    people = People(tmp_path)
    node = make_node(people.settings)
    page = sign_in(visit(node, "reserve/1", **TOUCH), people.token("customer", userId=user))
    expect(page.get_by_label("Customer number")).to_have_count(0)
    reserve(page, Locator.tap)
    expect(page.get_by_text("Your phone is expected on")).to_be_visible()
    expect(page.get_by_text(MASKED)).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("path", PAGES)
def test_everybody_can_use_it(node, visit, check_accessibility, user, path, colours):
    reservation_id = reservation(node, user)
    page = visit(node, f"receipt/{reservation_id}" if path == "receipt" else path, colours=colours, size=PHONE)
    if path in ("reservations", "reserve/1"):
        expect(page.get_by_role("button", name="Go on")).to_be_visible()
        check_accessibility(page)
        enter(page, user)
    expect(page.get_by_text("Crema One").first).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
