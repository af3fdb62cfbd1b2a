"""Debian's Chromium, driven by Playwright. Importing this module makes `playwright` importable from build/tools, where
tests/tools/install.sh installs it."""

import contextlib
import shutil
import sys

from crema import DEADLINE_S, REPOSITORY, wait_until

TOOLS = REPOSITORY / "build" / "tools"
sys.path += map(str, TOOLS.glob("python/lib/python3*/site-packages"))  # appended, so Debian's packages take precedence

from playwright.sync_api import expect, sync_playwright  # noqa: E402

DESK = {"width": 1280, "height": 900}
PHONE = {"width": 360, "height": 740}  # a barista's phone
TOUCH = {"size": PHONE, "has_touch": True, "is_mobile": True}  # options of `visit`
WAIT_MS = 1000 * DEADLINE_S  # for every action and expectation
expect.set_options(timeout=WAIT_MS)


@contextlib.contextmanager
def chromium():
    """A headless browser, closed on exit."""
    program = shutil.which("chromium-headless-shell") or shutil.which("chromium")  # the shell has no browser UI, and needs less processor time
    with sync_playwright() as playwright:
        # The error page would reload the URL after a second, and interrupt a test's own navigation.
        browser = playwright.chromium.launch(executable_path=program, args=["--disable-auto-reload"])
        yield browser
        browser.close()


@contextlib.contextmanager
def expect_transient(page, selector, text):
    """Expects the block to bring up an element that a timer removes, such as a notice. The page records it, so a slow test cannot miss it."""
    seen = page.evaluate_handle("""selector => {
        const seen = new Set();
        new MutationObserver(() => {
            for (const element of document.querySelectorAll(selector)) if (element.checkVisibility()) seen.add(element.textContent);
        }).observe(document, { subtree: true, childList: true, characterData: true });
        return seen;
    }""", selector)
    yield
    wait_until(lambda: text in seen.evaluate("seen => [...seen].join()"), f"{text!r} in {selector}")


def expect_change(page):
    """Expects the block to send a change, and waits until the node has acknowledged it. A barrier then covers its effects."""
    return page.expect_response(lambda answer: answer.request.method != "GET" and answer.ok)


def go_to(page, title):
    """Navigates with the menu of the phone layout."""
    page.get_by_role("button", name="Pages").tap()
    page.get_by_role("navigation", name="Pages").get_by_role("link", name=title, exact=True).tap()


def enter_management_token(page, token):
    """Each part of the page asks for the token once its request is rejected, so there may be several forms."""
    page.get_by_label("Management token").first.fill(token)
    page.keyboard.press("Enter")
