"""The console's overview with its boxes, the invariants and the settings."""

import re

import pytest
from cluster import Cluster
from chromium import PHONE, enter_management_token
from crema import inject, order_body, place, wait_until
from playwright.sync_api import expect

PAGES = {
    "console": "Overview",
    "console/invariants": "Invariants",
    "console?context=payment": "Overview",
    "console?system": "Overview",
    "console/events?open=groups": "Events",
    "console/data?open=erasures": "Data",
    "console/settings": "Settings",
}
DRILL = {"faults.enabled": "true", "http.managementToken": "drill"}


def box(page, name):
    """The open box of the map."""
    return page.get_by_role("region", name=name, exact=True)


def open_box(page, name):
    page.get_by_role("region", name="Map").get_by_role("link", name=name, exact=True).first.click()
    return box(page, name)


def condition(page, summary):
    return page.get_by_role("list", name="Problems").get_by_role("listitem").filter(has_text=summary)


def process(page, name):
    return page.get_by_role("listitem", name=f"Process {name}", exact=True)


@pytest.mark.parametrize("colours", ["light", "dark"])
@pytest.mark.parametrize("path", PAGES)
def test_accessible_and_as_wide_as_a_phone(node, visit, check_accessibility, path, colours):
    page = visit(node, path, colours=colours, size=PHONE)
    expect(page.get_by_role("heading", name=PAGES[path], level=1)).to_be_visible()
    expect(page.locator("[aria-busy=true]")).to_have_count(0)
    check_accessibility(page)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


def test_what_is_wrong_leads_to_where_it_is_repaired(make_node, visit):
    node = make_node()
    page = visit(node, "console")
    expect(page.get_by_text("All is well")).to_be_visible()
    node.context("drink").stop()
    condition(page, "drink is stopped").get_by_role("link", name="Open drink").click()
    expect(page.get_by_text("All is well")).to_have_count(0)
    expect(box(page, "drink").get_by_role("heading", name="drink", exact=True)).to_be_focused()
    box(page, "drink").get_by_role("button", name="Start").click()
    expect(page.get_by_text("All is well")).to_be_visible()


def test_a_killed_node_is_missed_and_found_again(make_node, visit):
    node = make_node()
    page = visit(node, "console")
    expect(page.get_by_text("All is well")).to_be_visible()
    node.kill9()
    expect(page.get_by_text("The node does not answer. Its last known state is below.")).to_be_visible()
    node.start()
    expect(page.get_by_text("All is well")).to_be_visible()


def test_charts_ask_only_for_new_points(node, visit):
    page = visit(node, "console")
    expect(page.get_by_role("img", name="Requests and events per second")).to_be_visible()
    asked = []
    page.on("request", lambda r: asked.append(r.url) if "/actuator/history" in r.url else None)
    page.get_by_label("15 min").check()
    expect(page).to_have_url(re.compile(r"minutes=15"))
    page.wait_for_event("request", lambda r: "/actuator/history" in r.url)
    assert all(int(url.partition("last=")[2]) < 10 for url in asked), asked
    page.reload()
    expect(page.get_by_label("15 min")).to_be_checked()
    expect(page.get_by_role("img", name="Requests and events per second")).to_be_visible()


def invariant(page, sentence):
    return page.get_by_role("listitem").filter(has=page.get_by_role("heading", name=sentence))


def test_invariants_are_counted_while_somebody_looks(make_node, visit):
    node = make_node()
    page = visit(node, "console/invariants")
    payments = invariant(page, "Each valid order has a payment.")
    for count in (1, 2, 3):
        place(node)
        expect(payments).to_contain_text(re.compile(rf"{count}\s*orders\s*=\s*{count}\s*payments"))
    expect(page.get_by_text("All invariants hold.")).to_be_visible()


def test_a_difference_that_lasts_is_named(make_node, visit):
    node = make_node({"invariants.pendingSeconds": 1})
    node.context("drink").stop()
    order = place(node)
    page = visit(node, "console/invariants")
    drinks = invariant(page, "Each valid order has a drink.")
    expect(page.get_by_text("Violated invariants: 1 of")).to_be_visible()
    expect(drinks.get_by_role("link", name=f"order/{order}")).to_have_attribute("href", re.compile(rf"console/trace/order/{order}$"))
    node.context("drink").start()
    expect(page.get_by_text("All invariants hold.")).to_be_visible()
    expect(drinks.get_by_role("table")).to_have_count(0)


def test_invariants_in_korean(node, visit):
    page = visit(node, "console/invariants", language="ko-KR")
    expect(page.get_by_role("heading", name="유효한 주문마다 결제가 있습니다.")).to_be_visible()


def test_a_restart_is_told_when_it_happens(make_node, visit):
    node = make_node(DRILL)
    page = visit(node, "console?context=payment")
    enter_management_token(page, DRILL["http.managementToken"])
    supervisors = box(page, "Supervisors")
    expect(supervisors).to_contain_text("partitions without a failure: 16")
    inject(node, target="payment/partition-3", kind="crash", count=2)
    expect(supervisors).to_contain_text(re.compile(r"bulkhead.*partition-3.*restarted \d.*Last failure.*without a failure: 15"))


def test_a_context_is_stopped_only_after_a_question(make_node, visit):
    node = make_node()
    drink = open_box(visit(node, "console"), "drink")
    drink.get_by_role("button", name="Stop").click()
    expect(drink).to_contain_text("nothing is lost")
    drink.get_by_role("button", name="Cancel").click()
    assert node.context("drink").state() == "running"
    drink.get_by_role("button", name="Stop").click()
    drink.get_by_role("button", name="Stop drink").click()
    expect(drink).to_contain_text("stopped")
    place(node)
    expect(drink).to_contain_text("Waiting messages 1")
    drink.get_by_role("button", name="Start").click()
    expect(drink).to_contain_text("Nothing is stuck")


def test_an_open_circuit_says_why(make_node, visit):
    slow = {"payment.slow.minMs": 200, "payment.slow.maxMs": 200, "payment.bulkhead.callTimeoutMs": 50, "payment.bulkhead.windowCallsMin": 3}
    node = make_node({**slow, "payment.bulkhead.openMs": 600_000})
    for _ in range(3):
        assert node.post("/orders", json=order_body()).status_code == 504
    page = visit(node, "console")
    condition(page, "The circuit of payment is open").get_by_role("link").click()
    bulkhead = box(page, "Circuit")
    expect(bulkhead).to_contain_text("3 of 3 calls had failed, so it opened.")
    expect(bulkhead).to_contain_text("'payment' did not answer in time.")


def test_a_half_open_circuit_is_not_called_open(make_node, visit):
    node = make_node({**DRILL, "payment.bulkhead.windowCallsMin": 3, "payment.bulkhead.openMs": 100})
    inject(node, target="payment", kind="throw")
    for _ in range(3):
        assert node.post("/orders", json=order_body()).status_code == 500
    assert node.delete("/actuator/faults", headers=node.as_manager).ok
    wait_until(lambda: node.post("/orders", json=order_body()).ok, "the first trial call")
    assert node.get("/actuator/circuitbreakers").json()["circuitBreakers"]["payment"]["state"] == "HALF_OPEN"
    page = visit(node, "console")
    expect(condition(page, "The circuit of payment")).to_contain_text("is half open")
    expect(condition(page, "rejected with 503")).to_have_count(0)


def test_a_node_that_stands_alone_says_how_to_make_a_cluster(node, visit):
    page = visit(node, "console?system")
    expect(page.get_by_text("./run.sh --cluster 3")).to_be_visible()


def test_a_lost_node_is_seen_and_the_lead_is_handed_over(tmp_path, visit):
    with Cluster(tmp_path) as cluster:
        leader = cluster.start().leader()
        stays, goes = (cluster.name_of(node) for node in cluster.followers())
        page = visit(leader, "console?system")
        expect(process(page, cluster.name_of(leader)).locator(".badge")).to_have_text("leader")

        cluster.nodes[goes].kill9()
        condition(page, f"{goes} does not answer").get_by_role("link").click()
        expect(process(page, goes)).to_contain_text("Start the node again, or repair the network.")  # the node knows no command
        expect(process(page, goes).get_by_role("button", name="Remove permanently")).to_be_visible()
        cluster.nodes[goes].start()
        expect(process(page, goes)).to_contain_text("up for")

        open_box(page, stays).get_by_role("button", name="Make leader").click()
        expect(process(page, stays).locator(".badge")).to_have_text("leader")
        open_box(page, goes).get_by_role("button", name="Take out of service").click()
        process(page, goes).get_by_role("button", name=f"Take {goes} out of service").click()
        process(page, goes).get_by_role("button", name="Return to service").click()
        expect(process(page, goes).get_by_role("button", name="Make leader")).to_be_visible()


def test_a_drained_node_is_safe_to_stop_only_while_the_others_are_a_majority(tmp_path, visit):
    with Cluster(tmp_path) as cluster:
        leader = cluster.start().leader()
        lost, drained = (cluster.name_of(node) for node in cluster.followers())
        cluster.nodes[lost].kill9()
        page = visit(leader, "console?system")
        expect(process(page, lost)).to_contain_text("unreachable")
        card = process(page, drained)
        card.get_by_role("button", name="Take out of service").click()
        expect(card.get_by_role("group")).not_to_contain_text("can be stopped")
        card.get_by_role("button", name=f"Take {drained} out of service").click()
        expect(card).to_contain_text(re.compile(f"Do not stop {drained}\\. .*not a majority. {lost} cannot be reached"))
        cluster.nodes[lost].start()
        expect(card).to_contain_text(f"{drained} can be stopped.")


def test_the_settings_name_their_node_and_another_can_be_chosen(tmp_path, visit, check_accessibility):
    with Cluster(tmp_path) as cluster:
        cluster.nodes["n2"].settings["http.threads"] = 3
        first = cluster.start().nodes["n1"]
        page = visit(first, "console/settings?find=http.threads", size=PHONE)
        choice, changed = page.get_by_label("Settings of the node"), page.get_by_role("region", name="Changed settings")
        expect(choice).to_have_value("n1")
        expect(changed).to_have_count(0)
        choice.select_option("n2")
        expect(changed.get_by_role("row").filter(has_text="http.threads").locator(".value")).to_have_text("3")
        check_accessibility(page)
        assert first.get("/actuator/settings?node=n9").status_code == 404
        cluster.nodes["n3"].kill9()
        choice.select_option("n3")
        expect(page.get_by_role("alert")).to_contain_text("The node 'n3' does not answer")


def test_a_table_shows_who_has_which_shard(tmp_path, visit, check_accessibility):
    with Cluster(tmp_path, settings={"cluster.shards": 3, "cluster.replicas": 2}) as cluster:
        page = visit(cluster.start().nodes["n1"], "console?system")
        cells = page.get_by_role("region", name="Replicas by shard").get_by_role("cell")
        expect(cells).to_have_text(["leader", "follower", "no replica", "no replica", "leader", "follower", "follower", "no replica", "leader"])
        check_accessibility(page)


def test_settings_are_found_by_what_they_mean(make_node, visit):
    page = visit(make_node({"http.threads": 3}), "console/settings")
    page.get_by_role("searchbox", name="Find a setting").fill("circuit rejects payment")
    expect(page.get_by_role("row").filter(has_text="CREMA_PAYMENT__BULKHEAD__OPEN_MS")).to_contain_text("5000 ms")
    expect(page).to_have_url(re.compile("find=circuit"))
    page.get_by_role("searchbox", name="Find a setting").fill("")
    changed = page.get_by_role("region", name="Changed settings")
    expect(changed.get_by_role("row").filter(has_text="http.threads")).to_contain_text("--set")
    unchanged = page.get_by_role("region", name="Settings with their default value")
    expect(unchanged.get_by_role("row")).to_have_count(0)  # its sections are closed
    assert changed.bounding_box()["y"] < unchanged.bounding_box()["y"]
    unchanged.locator("summary").filter(has_text=re.compile("^payment ")).click()
    expect(unchanged.get_by_role("row").filter(has_text="payment.bulkhead.openMs")).to_be_visible()
