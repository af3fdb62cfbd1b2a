"""Debian's Chromium, driven by Playwright. Importing this module makes `playwright` importable from build/tools, where
tests/tools/install.sh installs it."""

import contextlib
import shutil
import sys

from crema import REPOSITORY

TOOLS = REPOSITORY / "build" / "tools"
sys.path += map(str, TOOLS.glob("python/lib/python3*/site-packages"))  # appended, so Debian's packages take precedence

from playwright.sync_api import expect, sync_playwright  # noqa: E402

DESK = {"width": 1280, "height": 900}
PHONE = {"width": 360, "height": 740}  # a barista's phone
TOUCH = {"size": PHONE, "has_touch": True, "is_mobile": True}  # options of `visit`
WAIT_MS = 30_000
expect.set_options(timeout=WAIT_MS)


@contextlib.contextmanager
def chromium():
    """A headless browser, closed on exit."""
    with sync_playwright() as playwright:
        # The error page would reload the URL after a second, and interrupt a test's own navigation.
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--disable-auto-reload"])
        yield browser
        browser.close()


def go_to(page, title):
    """Navigates with the menu of the phone layout."""
    page.get_by_role("button", name="Pages").tap()
    page.get_by_role("navigation", name="Pages").get_by_role("link", name=title, exact=True).tap()
