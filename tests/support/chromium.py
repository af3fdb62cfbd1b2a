"""Debian's Chromium, driven by Playwright. Whoever imports this can import `playwright`, too: tests/tools/install.sh has put it below build/tools."""

import contextlib
import shutil
import sys

from crema import REPOSITORY

TOOLS = REPOSITORY / "build" / "tools"
sys.path += map(str, TOOLS.glob("python/lib/python3*/site-packages"))  # behind Debian's: only what those lack comes from there

from playwright.sync_api import expect, sync_playwright  # noqa: E402

DESK = {"width": 1280, "height": 900}
PHONE = {"width": 360, "height": 740}  # a barista's
TOUCH = {"size": PHONE, "has_touch": True, "is_mobile": True}  # options of `visit`
WAIT_MS = 30_000
expect.set_options(timeout=WAIT_MS)


@contextlib.contextmanager
def chromium():
    """A browser without a window; gone at the end."""
    with sync_playwright() as playwright:
        # Its error page would load the address again after a second, and so interrupt a test that does.
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--disable-auto-reload"])
        yield browser
        browser.close()


def go_to(page, title):
    """By the menu of a phone."""
    page.get_by_role("button", name="Pages").tap()
    page.get_by_role("navigation", name="Pages").get_by_role("link", name=title, exact=True).tap()
