"""Fixtures for browser tests against a real node. The final screenshots of a failed test are in build/screenshots."""

import pytest
from chromium import DESK, TOOLS, WAIT_MS, chromium
from crema import REPOSITORY

BROWSER = pytest.StashKey()


@pytest.fixture(scope="session")
def browser(request):
    """One browser for the whole run, although each conftest that imports this fixture gets its own copy of the fixture."""
    config = request.config
    if BROWSER not in config.stash:
        started = chromium()
        config.stash[BROWSER] = started.__enter__()
        config.add_cleanup(lambda: started.__exit__(None, None, None))
    return config.stash[BROWSER]


def is_of_a_request(message):
    """Whether a console message reports a failed request. The pages display such failures themselves."""
    return "Failed to load resource" in message.text or "net::ERR_" in message.text


@pytest.fixture
def visit(browser, request):
    """visit(node, "console/invariants") opens a page as a new user; visit(…, beside=page) opens another tab of the same user.
    With steers_clock=True, the test may stop and advance the page's time by `page.clock`."""
    contexts, said = [], []
    failed_before = request.session.testsfailed

    def open_page(node, path="", language="en-GB", colours="light", size=DESK, beside=None, steers_clock=False, **options):
        if beside is None:
            contexts.append(browser.new_context(locale=language, color_scheme=colours, viewport=size, reduced_motion="reduce", **options))
        page = (beside.context if beside else contexts[-1]).new_page()
        page.set_default_timeout(WAIT_MS)
        if steers_clock:
            page.clock.install()
        page.on("pageerror", lambda error: said.append(str(error)))
        page.on("console", lambda m: said.append(m.text) if m.type in ("error", "warning") and not is_of_a_request(m) else None)
        page.on("requestfailed", lambda r: print(r.url, r.failure))  # shown if the test fails
        page.goto(f"{node.base}/ui/{path}")
        return page

    yield open_page
    pictures = REPOSITORY / "build" / "screenshots"
    pictures.mkdir(parents=True, exist_ok=True)
    for i, page in enumerate(page for context in contexts for page in context.pages):
        try:
            if said or request.session.testsfailed > failed_before:
                page.screenshot(path=pictures / f"{request.node.name.replace('/', '-')}-{i}.png")
        except Exception as error:  # a page that is navigating has none, and it only serves a diagnosis
            print("no screenshot:", error)
        page.close()  # closing a context with open pages has hung, with Chromium 156
    for context in contexts:
        context.close()
    assert said == [], "the browser complained"


@pytest.fixture(scope="session")
def check_accessibility():
    """Fails if axe-core finds violations in the page's current state."""
    source = (TOOLS / "node_modules" / "axe-core" / "axe.min.js").read_text()

    def check(page):
        page.evaluate(source)  # through the debugger: the page's Content Security Policy blocks other scripts
        found = page.evaluate("axe.run()")["violations"]
        assert [(v["id"], [n["html"][:200] for n in v["nodes"]][:3]) for v in found] == []

    return check
