"""The console shows the active actors, what waits for them, and the steps that do not end."""

import re

from playwright.sync_api import expect

from chromium import PHONE
from crema import barrier, inject, place
from test_console_state import box, condition

FAULTS = {"faults.enabled": "true"}


def test_an_actor_opens_to_its_state_and_its_trace(make_node, visit, phone):
    node = make_node()
    order = place(node, phone)
    barrier(node)
    page = visit(node, "console?context=drink")
    actors = box(page, "Actors")
    expect(actors).to_contain_text("No actor is busy.")
    expect(actors.get_by_role("link")).to_have_count(0)
    actors.get_by_text("Idle actors: 1").click()
    actors.get_by_role("link", name=f"drink/{order}").click()
    expect(page.get_by_text("The mailbox is empty.")).to_be_visible()
    expect(page.get_by_role("region", name="Stored state")).to_contain_text(phone)
    page.get_by_role("link", name=f"Trace of drink/{order}").click()
    expect(page.get_by_role("cell", name="DrinkOrdered")).to_be_visible()
    expect(visit(node, "console?aggregate=drink/999").get_by_text("drink/999 is not active.")).to_be_visible()


def test_a_hung_context_is_red_and_its_step_is_named_with_its_stack(make_node, visit, check_accessibility):
    node = make_node({**FAULTS, "runtime.stepTimeoutMs": 600_000})
    inject(node, target="drink", kind="hang")
    first = place(node)
    step = f"make_drink of drink/{first}"
    page = visit(node, "console", size=PHONE)
    condition(page, "A step of drink is stuck").filter(has_text=step).get_by_role("link").click()
    place(node)
    expect(box(page, "Actors")).to_contain_text("drink: 2 waiting, the oldest for")
    expect(box(page, "Map").locator(".box.bad a")).to_have_text(["drink"])
    expect(page.get_by_role("region", name="Stuck steps").locator(".stack-trace li").first).to_be_visible()
    worst = box(page, "Actors").get_by_role("row").nth(1)
    expect(worst).to_contain_text(re.compile(rf"drink/{first}stuck1.*make_drink for"))
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]

    page.get_by_role("link", name=step).click()
    expect(page.get_by_role("region", name="Mailbox").get_by_role("cell", name="make_drink")).to_be_visible()
    expect(page.get_by_text("No state is stored")).to_be_visible()
    check_accessibility(page)
    assert node.delete("/actuator/faults").ok
    expect(page.get_by_text("The mailbox is empty.")).to_be_visible()
    expect(page.get_by_role("region", name="Stored state")).to_contain_text("PaymentApproved")


def test_an_abandoned_step_is_a_lost_thread_and_a_dead_letter_with_its_stack(make_node, visit):
    node = make_node({**FAULTS, "runtime.stepTimeoutMs": 3000})
    page = visit(node, "console/faults")
    page.get_by_role("radio", name=re.compile("^hang ")).check()
    page.get_by_label("Target").fill("drink/1")
    page.get_by_label("Duration").fill("")
    page.get_by_role("button", name="Start this fault").click()
    expect(page.get_by_role("button", name="Clear all")).to_be_visible()
    place(node)
    page.get_by_role("link", name="Overview").click()
    expect(condition(page, "has lost threads")).to_be_visible()
    condition(page, "drink could not handle messages").get_by_role("link").click()
    box(page, "Backlog").get_by_text("Stack trace").click()
    expect(box(page, "Backlog").locator(".stack-trace li").first).to_contain_text("at ")
    assert node.delete("/actuator/faults").ok
