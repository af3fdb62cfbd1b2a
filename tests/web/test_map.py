"""The console's map of the system, while a microservice is killed and started again."""

import re

from chromium import PHONE
from crema import order_body, place, wait_until
from microservices import Microservices
from playwright.sync_api import expect


def test_a_killed_microservice_turns_red_and_its_queue_grows(tmp_path, visit, check_accessibility):
    system = Microservices(tmp_path).start()
    try:
        page = visit(system.gateway, "console")
        drawing = page.get_by_role("region", name="Map")
        order, payment, drink = (drawing.get_by_role("listitem", name=name, exact=True) for name in ("order", "payment", "drink"))
        expect(drawing.locator(".microservice")).to_have_count(5)
        expect(drawing.locator(".bad")).to_have_count(0)

        system.nodes["drink"].kill9()
        expect(drink.locator(".bad")).to_contain_text("unavailable")
        expect(drawing.locator(".bad")).to_have_count(1)
        expect(page.get_by_role("list", name="Problems")).to_contain_text("The microservice 'drink'")
        for _ in range(10):
            place(system.gateway)
        expect(drink).to_contain_text("10 waiting")

        def shows_rates():
            place(system.gateway)
            return re.search(r"asks to payment (?!0/)\d", order.text_content()) and re.search(
                r"messages to drink (?!0/)\d", payment.text_content())
        wait_until(shows_rates, 30, "the rates of asks and messages")
        expect(drink).to_contain_text(re.compile(r"(?<!\d)(?!10 )[\d,]+ waiting"))
        check_accessibility(page)
        page.set_viewport_size(PHONE)
        wait_until(lambda: page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"], what="a map as wide as a phone")

        for path in ("contexts", "supervision"):
            other = visit(system.gateway, f"console/{path}")
            expect(other.locator(".row").filter(has_text="unavailable")).to_contain_text("drink")
            other.close()
        other = visit(system.gateway, "console/settings")  # its own data are complete
        expect(other.get_by_text("Microservices that are down: drink.")).to_be_visible()
        other.close()

        system.nodes["drink"].launch()
        expect(drink).not_to_contain_text(re.compile("unavailable|waiting"))

        system.nodes["payment"].kill9()

        def shows_circuit():
            assert not system.gateway.post("/orders", json=order_body()).ok
            return "asks to payment circuit open" in order.text_content()
        wait_until(shows_circuit, 30, "the open circuit")
    finally:
        system.end()
