"""Browser sign-in with security.devices: by the link that the node prints, and by links that the owner creates."""

import re

from crema import wait_until

DEVICES = {"security.devices": "true", "http.managementToken": "devices"}


def printed_links(node):
    return re.findall(r"(\S+/ui/join#\S+)\n", node.output.read_text(errors="replace"))


def owner_link(node, nth=0):
    """Waits for the owner's nth sign-in link, counting those of earlier starts."""
    return wait_until(lambda: printed_links(node)[nth:], "the owner's link")[0]


def join(page, url):
    page.goto(url)
    page.get_by_role("button", name=re.compile("Sign in on this device|이 기기에서 로그인")).click()
    page.wait_for_url(lambda now: "/ui/join" not in now)
    return page


def invite(owner, name, role):
    """Returns the link. Leaves the owner's page at Devices."""
    owner.goto(owner.url.split("/ui/")[0] + "/ui/devices")
    owner.locator("[name=name]").fill(name)
    owner.locator("[name=role]").select_option(role)
    owner.get_by_role("button", name=re.compile("Make a link|링크 만들기")).click()
    return owner.get_by_text(re.compile("/ui/join#")).inner_text()
