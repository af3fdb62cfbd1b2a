"""The hotel's pages: a guest books free days in a calendar, a host sees the arrivals, and both are notified."""

import datetime
import re

import pytest
from chromium import PHONE, TOUCH, expect_change, go_to
from crema import barrier
from people import People, enter, sign_in
from playwright.sync_api import expect
from resources import create, find

SYSTEM = "hotel"
PAGES = ["rooms", "rooms/1", "stays", "host", "notifications"]
FIRST = (datetime.date.today().replace(day=1) + datetime.timedelta(days=40)).replace(day=1)  # next month, so all days are in the future


def day(number):
    return FIRST.replace(day=number).isoformat()


@pytest.fixture
def number(rng):
    """A number that no other test uses, for a guest or a host."""
    return rng.randrange(10**6, 10**12)


def offer(node, host=2, price=1000):
    return create(node, "/rooms", {"price": price, "hostId": host})[0]


def book(node, room, start, end, guest=7):
    stay = {"startDate": day(start), "endDate": day(end)}
    return create(node, "/books", {"roomId": room, "price": 1, "hostId": 2, "guestId": guest, **stay})[0]


def cell(page, number):
    return page.locator(f"[data-day='{day(number)}']")


def expect_day(page, number, state):
    expect(cell(page, number)).to_have_accessible_name(re.compile(f", {state}$"))


def see_next_month(page):
    expect(page.locator("[data-day]").first).to_be_visible()
    if not cell(page, 1).is_visible():
        page.get_by_role("button", name="Next month").click()
    expect(cell(page, 1)).to_be_visible()
    return page


def calendar_of(node, room, visit, guest, **options):
    return see_next_month(enter(visit(node, f"rooms/{room}", **options), guest, "Guest number"))


def test_a_guest_finds_a_room_and_books_free_days(node, visit, number):
    room = offer(node, host=number, price=1500)
    page = visit(node, "rooms")
    page.get_by_role("link", name=f"Room {room}").click()
    see_next_month(enter(page, number, "Guest number"))
    cell(page, 5).click()
    expect(page.get_by_text("Now choose the day of departure")).to_be_visible()
    cell(page, 8).click()
    expect(page.get_by_text("4,500")).to_be_visible()
    page.get_by_role("button", name="Book and pay").click()
    expect_day(page, 7, "booked")
    expect_day(page, 8, "free")
    barrier(node)
    booked = find(node, "mypages", "findByGuestId", guestId=number).values()
    assert [(b["startDate"], b["endDate"], b["price"], b["hostId"]) for b in booked] == [(day(5), day(8), 4500, number)]
    page.get_by_role("link", name="My stays").first.click()
    expect(page.get_by_role("listitem").filter(has_text=f"Room {room}")).to_contain_text("Booked and paid")


def test_days_are_chosen_by_the_keyboard(node, visit, number):
    page = calendar_of(node, offer(node), visit, number)
    cell(page, 1).focus()
    for key in ("ArrowDown", "ArrowRight", "Enter", "ArrowDown", "ArrowLeft", "Enter"):  # the 9th to the 15th
        page.keyboard.press(key)
    expect_day(page, 9, "arrival")
    expect_day(page, 15, "departure")
    expect(cell(page, 15)).to_be_focused()
    page.keyboard.press("PageDown")
    later = (FIRST + datetime.timedelta(days=40)).replace(day=15).isoformat()
    expect(page.locator(f"[data-day='{later}']")).to_be_focused()


def test_days_of_others_are_rejected_and_seen_as_they_are_booked(node, visit, number):
    room = offer(node)
    page = calendar_of(node, room, visit, number)
    cell(page, 10).click()
    cell(page, 14).click()
    book(node, room, 12, 13)
    expect(page.get_by_text("Somebody else has booked")).to_be_visible()
    expect(page.get_by_role("button", name="Book and pay")).to_be_disabled()
    cell(page, 10).click()
    cell(page, 14).click()
    expect(page.get_by_text("Somebody else has booked")).to_be_visible()
    cell(page, 12).click()
    expect(page.get_by_role("button", name="Book and pay")).to_be_enabled()


def test_a_booking_is_canceled_and_both_are_told(node, visit, number):
    room = offer(node, host=number)
    create(node, "/books", {"roomId": room, "price": 1, "hostId": number, "guestId": number, "startDate": day(1), "endDate": day(2)})
    host = enter(visit(node, "host"), number, "Host number")
    expect(host.get_by_role("listitem").filter(has_text=f"Guest {number}")).to_contain_text("Booked and paid")
    guest = enter(visit(node, "stays"), number, "Guest number")
    guest.get_by_role("button", name="Cancel booking").click()
    guest.get_by_role("button", name="Cancel this booking?").click()
    expect(guest.get_by_role("listitem").filter(has_text=f"Room {room}")).to_contain_text("money returned")
    expect(host.get_by_role("listitem").filter(has_text=f"Guest {number}")).to_contain_text("money returned")
    guest.get_by_role("link", name="Notifications").click()
    guest.get_by_role("button", name=f"Guest {number}").click()
    expect(guest.get_by_role("listitem").filter(has_text="Your booking is canceled")).to_be_visible()


def test_the_notifications_of_a_guest_are_found_behind_those_of_others(node, visit, number):
    room = offer(node)
    stay = {"roomId": room, "price": 1, "hostId": 2, "startDate": "2021-05-05", "endDate": "2021-05-06"}
    create(node, "/books", {**stay, "guestId": number})
    barrier(node)
    for _ in range(60):
        create(node, "/books", {**stay, "guestId": 7})
    barrier(node)
    page = enter(visit(node, "stays"), number, "Guest number")
    page.get_by_role("link", name="Notifications").click()
    page.get_by_role("button", name=f"Guest {number}").click()
    expect(page.get_by_role("main").get_by_role("listitem")).to_contain_text(["Your payment is approved", "Your booking is made"])


def test_a_guest_without_sign_in_cannot_cancel_a_finished_stay(node, visit, number):
    room = create(node, "/rooms", {"price": 1000, "hostId": 2, "name": "Attic"})[0]
    create(node, "/books", {"roomId": room, "price": 1000, "guestId": number, "startDate": "2021-05-05", "endDate": "2021-05-06"})
    page = enter(visit(node, "stays"), number, "Guest number")
    stay = page.get_by_role("main").get_by_role("listitem")
    expect(stay).to_contain_text("Booked and paid")
    expect(stay.get_by_role("button")).to_have_count(0)
    expect(stay).to_contain_text(re.compile("Attic.*₩1,000.*This stay has ended"))


def test_a_host_offers_a_room_and_takes_it_off(node, visit, number):
    page = enter(visit(node, "host"), number, "Host number")
    page.get_by_label("Name").fill("Sea view")
    page.get_by_label("Price per night").fill("900")
    page.get_by_role("button", name="Offer", exact=True).click()
    room = page.get_by_role("listitem").filter(has_text="Sea view")
    expect(room).to_contain_text("900 a night")
    room.get_by_role("button", name="Take off offer").click()
    room.get_by_role("button", name="Take this room off offer").click()
    expect(room).to_contain_text("no longer on offer")


def test_a_calendar_outlives_a_killed_node(make_node, visit, number):
    node = make_node()
    room = offer(node)
    page = calendar_of(node, room, visit, number)
    cell(page, 5).click()
    cell(page, 6).click()
    node.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    node.start()
    expect(page.get_by_text("Connection lost")).not_to_be_visible()
    page.get_by_role("button", name="Book and pay").click()
    expect_day(page, 5, "booked")
    assert len(find(node, "books", "findByRoomId", roomId=room)) == 1


def test_a_guest_who_signed_in_sees_taken_days_without_names(make_node, tmp_path, visit, number):
    people = People(tmp_path)
    node = make_node({**people.settings, "hotel.rejectOverlaps": "true"})
    host, other = (people.token("host", hostId=2), people.token("guest", guestId=7))

    def post(path, token, body):
        answer = node.post(path, json=body, headers={"Authorization": f"Bearer {token}"})
        assert answer.status_code == 201, answer.text

    post("/rooms", host, {"price": 1000, "hostId": 2})
    post("/books", other, {"roomId": 1, "price": 1, "hostId": 2, "guestId": 7, "startDate": day(5), "endDate": day(8)})
    page = see_next_month(sign_in(visit(node, "rooms/1", **TOUCH), people.token("guest", guestId=number)))
    expect_day(page, 7, "booked")
    cell(page, 8).tap()
    cell(page, 9).tap()
    page.get_by_role("button", name="Book and pay").tap()
    expect_day(page, 8, "booked")
    go_to(page, "My stays")
    expect(page.get_by_role("listitem").filter(has_text="Room 1")).to_contain_text("Booked and paid")


def test_a_stay_that_has_begun_is_shortened_by_its_guest_and_canceled_by_its_host(make_node, tmp_path, visit):
    people = People(tmp_path)
    node = make_node(people.settings)
    host = sign_in(visit(node, "host", **TOUCH), people.token("host", hostId=2))
    host.get_by_label("Price per night").fill("900")
    host.get_by_role("button", name="Offer", exact=True).tap()
    expect(host.get_by_text("Room 1 is on offer.")).to_be_in_viewport()
    stay = {"roomId": 1, "price": 900, "guestId": 7, "startDate": str(datetime.date.today() - datetime.timedelta(days=2)), "endDate": day(1)}
    create(node, "/books", stay, headers={"Authorization": f"Bearer {people.token('manager')}"})
    guest = sign_in(visit(node, "stays", **TOUCH), people.token("guest", guestId=7))
    expect(guest.get_by_text("To cancel it, ask the host.")).to_be_visible()
    expect(guest.get_by_role("button", name="Cancel booking")).to_have_count(0)
    guest.get_by_role("button", name="Leave today").tap()
    with expect_change(guest):
        guest.get_by_role("button", name="End this stay today?").tap()
    as_manager = {"Authorization": f"Bearer {people.token('manager')}"}
    assert node.get("/books/1", headers=as_manager).json()["endDate"] == str(datetime.date.today())
    host.reload()
    host.get_by_role("button", name="Cancel booking").tap()
    host.get_by_role("button", name="Cancel this booking?").tap()
    expect(host.get_by_role("listitem").filter(has_text="Guest 7")).to_contain_text("money returned")


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("path", PAGES)
def test_everybody_can_use_it(node, visit, check_accessibility, path, colours):
    book(node, offer(node), 3, 5)
    barrier(node)
    assert node.get("/notifications/1").ok
    page = visit(node, path, colours=colours, size=PHONE)
    if path in ("stays", "host"):
        expect(page.get_by_role("button", name="Go on")).to_be_visible()
        check_accessibility(page)
        enter(page, *((7, "Guest number") if path == "stays" else (2, "Host number")))
    shown = page.get_by_role("grid") if path == "rooms/1" else page.get_by_role("listitem").filter(has_text="Room" if path != "notifications" else "room")
    expect(shown.first).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
