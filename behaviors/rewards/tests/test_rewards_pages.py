"""The pages of the rewards: a mission earns a reward, and the wallet exchanges it for a gift."""

import pytest
from chromium import PHONE, TOUCH, go_to
from crema import barrier, id_of, wait_until
from people import People, enter, sign_in
from playwright.sync_api import expect

SYSTEM = "rewards"
PAGES = ["missions", "wallet", "exchange", "my-page"]


@pytest.fixture
def customer(rng):
    """A number that no other test uses."""
    return rng.randrange(10**6, 10**12)


def earn(node, customer):
    """Adds a reward to the customer's wallet, and returns its id."""
    answer = node.post("/missions", json={"customerId": customer, "status": "Achieved"})
    assert answer.status_code == 201, answer.text
    mission = id_of(answer.headers["Location"])
    barrier(node)
    assert node.get(f"/wallets/{mission}").ok
    return mission


def exchange(page):
    page.get_by_role("button", name="Exchange for a gift").click()


def test_a_mission_becomes_a_gift(node, visit, customer):
    page = enter(visit(node, "missions"), customer)
    expect(page.get_by_text("No mission yet")).to_be_visible()
    page.get_by_role("button", name="I achieved a mission").click()
    expect(page.get_by_role("listitem").get_by_text("Rewarded")).to_be_visible()
    page.get_by_role("link", name="Wallet").click()
    page.get_by_role("link", name="Exchange reward").click()
    exchange(page)
    expect(page.get_by_text("The gift is yours")).to_be_visible()
    page.get_by_role("link", name="My page").click()
    expect(page.get_by_role("listitem").filter(has_text="Gift").last).to_contain_text("done")
    assert str(customer) not in page.url


def test_missions_continue_while_no_reward_can_be_given(make_node, visit, customer):
    node = make_node()
    node.context("reward").stop()
    page = enter(visit(node, "missions"), customer)
    page.get_by_role("button", name="I achieved a mission").click()
    expect(page.get_by_text("The reward is on its way")).to_be_visible()
    node.context("reward").start()
    expect(page.get_by_text("Rewarded")).to_be_visible()


def test_who_gets_no_gift_is_told_why_and_keeps_the_reward(make_node, visit, customer):
    node = make_node()
    reward = earn(node, customer)
    page = visit(node, f"exchange/{reward}")
    node.context("gift").stop()
    exchange(page)
    expect(page.get_by_role("alert")).to_contain_text("Gifts are not handed out at the moment")
    expect(page.get_by_role("alert")).to_contain_text("still in your wallet")
    assert node.get(f"/wallets/{reward}").json()["status"] == "Created"
    node.context("gift").start()
    exchange(page)
    expect(page.get_by_text("The gift is yours")).to_be_visible()


def nothing_in_mailboxes(node):
    wait_until(lambda: not any(c["mailbox"] for c in node.get("/actuator/contexts", headers=node.as_manager).json()), "empty mailboxes")


@pytest.mark.timed
@pytest.mark.parametrize("fault,told", [
    ({"kind": "full"}, "Too many people want their gifts"),
    ({"kind": "slow", "delayMinMs": 900, "delayMaxMs": 900}, "did not answer in time"),
])
def test_a_gift_that_is_overloaded_or_slow_is_told_apart(make_node, visit, customer, fault, told):
    node = make_node({"faults.enabled": "true", "http.managementToken": "drill", "gift.bulkhead.callTimeoutMs": 100})
    reward = earn(node, customer)
    page = visit(node, f"exchange/{reward}")
    answer = node.post("/actuator/faults", json={"target": "gift", **fault}, headers=node.as_manager)
    assert answer.status_code == 201, answer.text
    exchange(page)
    expect(page.get_by_role("alert")).to_contain_text(told)
    assert node.delete("/actuator/faults", headers=node.as_manager).ok
    nothing_in_mailboxes(node)  # the slowed messages are still being handled
    exchange(page)
    expect(page.get_by_text("The gift is yours")).to_be_visible()


def test_an_exchange_outlives_a_killed_node(make_node, visit, customer):
    node = make_node()
    reward = earn(node, customer)
    page = visit(node, f"exchange/{reward}")
    expect(page.get_by_role("button", name="Exchange for a gift")).to_be_visible()
    node.kill9()
    expect(page.get_by_text("Connection lost")).to_be_visible()
    node.start()
    expect(page.get_by_text("Connection lost")).not_to_be_visible()
    exchange(page)
    expect(page.get_by_text("The gift is yours")).to_be_visible()
    assert node.get("/gifts").json()["page"]["totalElements"] == 1


def test_a_customer_who_signed_in_sees_his_rewards_come(make_node, tmp_path, visit, customer):
    people = People(tmp_path)
    node = make_node(people.settings)
    page = sign_in(visit(node, "my-page", **TOUCH), people.token("customer", customerId=customer))
    expect(page.get_by_text("No mission yet")).to_be_visible()
    expect(page.get_by_label("Customer number")).to_have_count(0)
    page.get_by_role("link", name="To the missions").tap()
    page.get_by_role("button", name="I achieved a mission").tap()
    expect(page.get_by_role("listitem").get_by_text("Rewarded")).to_be_visible()
    go_to(page, "Wallet")
    page.get_by_role("link", name="Exchange reward").tap()
    page.get_by_role("button", name="Exchange for a gift").tap()
    expect(page.get_by_text("The gift is yours")).to_be_visible()


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("path", PAGES)
def test_everybody_can_use_it(node, visit, check_accessibility, customer, path, colours):
    reward = earn(node, customer)
    page = visit(node, f"exchange/{reward}" if path == "exchange" else path, colours=colours, size=PHONE)
    if path != "exchange":
        expect(page.get_by_role("button", name="Go on")).to_be_visible()
        check_accessibility(page)
        enter(page, customer)
    expect(page.get_by_role("heading", name=str(reward), exact=False).first).to_be_visible()
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a phone"
