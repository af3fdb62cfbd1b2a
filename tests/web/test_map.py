"""The console's map of the system, while a microservice is killed and started again."""

import re

from chromium import PHONE
from crema import order_body, place, wait_until
from microservices import Microservices
from playwright.sync_api import expect
from test_console_state import box, condition, open_box, process


def test_a_killed_microservice_turns_red_and_its_queue_grows(tmp_path, visit, check_accessibility):
    with Microservices(tmp_path, settings={"cluster.startCommand": "start {node}"}).start() as system:
        page = visit(system.gateway, "console")
        drawing = page.get_by_role("region", name="Map")
        order, payment, drink = (drawing.get_by_role("listitem", name=name, exact=True) for name in ("order", "payment", "drink"))
        expect(drawing.locator(".microservice")).to_have_count(5)
        expect(drawing.locator(".bad")).to_have_count(0)

        system.nodes["drink"].kill9()
        expect(drink.locator(".bad")).to_contain_text("unavailable")
        expect(drawing.locator(".bad a")).to_have_text(["drink", "drink"])  # the context and its process
        expect(condition(page, "")).to_contain_text(["drink is down"])
        expect(page.get_by_text("All is well")).to_have_count(0)
        for _ in range(10):
            place(system.gateway)
        expect(drink).to_contain_text("10 waiting")
        expect(condition(page, "")).to_contain_text(re.compile("Waiting messages:10.*start drink"))

        opened = open_box(page, "drink")
        expect(process(page, "drink").locator("code")).to_have_text("start drink")
        expect(opened.get_by_role("cell", name="drink is down.")).to_have_count(8)
        opened.get_by_role("button", name="Show 2 more").click()
        expect(opened.get_by_role("cell", name="drink is down.")).to_have_count(10)
        expect(opened.locator(".good")).to_have_count(0)

        expect(box(page, "Charts")).to_contain_text("Without drink: no answer.")
        with page.expect_response(lambda response: "/actuator/history?node=order&" in response.url and response.ok):
            page.get_by_role("combobox", name="Process").select_option("order")

        def shows_rates():
            place(system.gateway)
            return re.search(r"asks to payment (?!0/)\d", order.text_content()) and re.search(
                r"messages to drink (?!0/)\d", payment.text_content())
        wait_until(shows_rates, "the rates of asks and messages")
        expect(drink).to_contain_text(re.compile(r"(?<!\d)(?!10 )[\d,]+ waiting"))
        check_accessibility(page)
        page.set_viewport_size(PHONE)
        wait_until(lambda: page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"], "a map as wide as a phone")

        system.nodes["drink"].launch()
        expect(drink).not_to_contain_text(re.compile("unavailable|waiting"))
        expect(opened.get_by_role("region", name="Supervisors")).to_contain_text("bulkhead")

        system.nodes["payment"].kill9()

        def shows_circuit():
            assert not system.gateway.post("/orders", json=order_body()).ok
            return "asks to payment circuit open" in order.text_content()
        wait_until(shows_circuit, "the open circuit")
