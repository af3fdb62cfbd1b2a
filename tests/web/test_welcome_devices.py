"""The pages for signing in and revoking devices."""

from chromium import TOUCH, expect
from devices import DEVICES, invite, join, owner_link

SYSTEM = "cafe"


def test_the_owner_lets_a_tablet_in_and_revokes_it(make_node, visit, check_accessibility):
    node = make_node(DEVICES)
    owner = join(visit(node, "devices"), owner_link(node))
    link = invite(owner, "Tablet", "barista")
    code = owner.get_by_role("img", name="Link for Tablet")
    expect(code).to_be_visible()
    check_accessibility(owner)

    page_of_link = link.split("/ui/")[1]
    expect(visit(node, page_of_link, beside=owner).get_by_text("already signed in as Owner")).to_be_visible()
    preview = visit(node, page_of_link)
    button = preview.get_by_role("button", name="Sign in on this device")
    expect(button).to_be_visible()
    check_accessibility(preview)

    tablet = join(visit(node, "barista", language="ko", **TOUCH), link)
    expect(code).to_be_hidden()
    button.click()
    expect(preview.get_by_role("alert").filter(has_text="Ask a manager for a new one")).to_be_visible()

    with tablet.expect_response(lambda answer: "/events?" in answer.url and answer.ok):
        tablet.goto(node.base + "/ui/barista")
    owner.get_by_role("listitem").filter(has_text="Tablet").get_by_role("button", name="Revoke").click()
    owner.get_by_role("button", name="Revoke Tablet?").click()
    expect(tablet.get_by_role("heading", name="로그인되지 않은 기기입니다")).to_be_visible()
    check_accessibility(tablet)
