"""The documentation site, built by tools/site.sh and read in Chromium. Screenshots are in build/screenshots."""

import contextlib
import functools
import http.server
import json
import os
import re
import subprocess
import threading

import pytest
from chromium import DESK, PHONE, expect
from crema import BINARY, REPOSITORY

SITE = REPOSITORY / "build" / "site"

# Follows every link within the site from the open page. Returns the addresses that it read, and the links without a target.
CRAWL = """async () => {
  const root = new URL(".", location).href, anchors = new Map(), links = [["", new URL(location)]], broken = [];
  for (const [from, link] of links) {
    const address = link.origin + link.pathname;
    if (!anchors.has(address)) {
      const response = await fetch(address), text = await response.text();
      const page = new DOMParser().parseFromString(address.endsWith(".html") ? text : "", "text/html");
      anchors.set(address, response.ok && address.startsWith(root) && new Set([...page.querySelectorAll("[id], a[name]")].map(e => e.id || e.name)));
      for (const element of page.querySelectorAll("[href], [src], [srcset]")) {
        const target = new URL(element.getAttribute("href") ?? element.getAttribute("src") ?? element.getAttribute("srcset"), address);
        if (target.protocol === "javascript:") continue;
        if (target.hash === "#nested-classes") target.hash = "";  // Doxygen 1.9.4 writes this link also where it hides all nested classes
        if (target.origin === location.origin) links.push([address, target]);
        else if (!element.matches("a, area")) broken.push(`${address} loads ${target}`);
      }
    }
    const found = anchors.get(address);
    if (!found || (link.hash && !found.has(decodeURIComponent(link.hash.slice(1))))) broken.push(`${from} links to ${link}`);
  }
  return {read: [...anchors.keys()].map(a => a.replace(root, "")), broken: [...new Set(broken)].map(b => b.replaceAll(root, ""))};
}"""


class Files(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@contextlib.contextmanager
def served(directory):
    """Serves the directory below a path, as GitHub Pages does."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Files, directory=directory.parent)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/{directory.name}/"
        server.shutdown()


@pytest.fixture(scope="module")
def site():
    subprocess.run([REPOSITORY / "tools" / "site.sh"], env={**os.environ, "CREMA_BIN": str(BINARY)}, check=True)
    with served(SITE) as address:
        yield address


@pytest.fixture
def page(browser, request):
    """Fails the test if the page has a script error, or loads anything from another host."""
    page, complaints = browser.new_page(viewport=DESK, reduced_motion="reduce"), []
    page.on("pageerror", lambda error: complaints.append(str(error)))
    page.on("request", lambda r: r.url.startswith(("http://127.0.0.1:", "data:", "blob:")) or complaints.append(r.url))
    yield page
    page.screenshot(path=REPOSITORY / "build" / "screenshots" / f"site-{request.node.name.replace('/', '-')}.png")
    page.close()
    assert complaints == []


def test_every_link_has_a_target(site, page):
    page.goto(site + "index.html")
    found = page.evaluate(CRAWL)
    assert found["broken"] == [], "\n".join(found["broken"])
    assert {"docs/tutorial/ticket-sales.html", "reference/settings.html", "api/classcrema_1_1system__builder.html", "source/LICENSE.html"} <= set(found["read"])


def test_a_broken_link_is_found(page, tmp_path):
    (tmp_path / "index.html").write_text('<a href="next.html#here"></a> <a href="next.html#gone"></a>')
    (tmp_path / "next.html").write_text('<a id="here" href="gone.html"></a> <img src="https://example.com/a.png">')
    with served(tmp_path) as address:
        page.goto(address + "index.html")
        assert sorted(page.evaluate(CRAWL)["broken"]) == [
            "index.html links to next.html#gone", "next.html links to gone.html", "next.html loads https://example.com/a.png"]


def search(page, words):
    page.get_by_role("combobox", name="Search").fill(words)
    return page.get_by_role("listbox", name="Search results")


@pytest.mark.parametrize("size, button", [(DESK, ".md-search__button"), (PHONE, ".md-header__button[for=__search]")], ids=["desk", "phone"])
def test_search_leads_to_the_page(site, page, size, button):
    page.set_viewport_size(size)
    page.goto(site + "index.html")
    page.locator(button).click()
    search(page, "ticket sales").get_by_role("option").first.click()
    page.wait_for_url(f"{site}docs/tutorial/ticket-sales.html*")


@pytest.fixture(scope="module")
def searching(site, browser):
    """One page with an open search for all queries, because each new page builds the index again."""
    with browser.new_page(viewport=DESK, reduced_motion="reduce") as page:
        page.goto(site + "index.html")
        page.locator(".md-search__button").click()
        yield page


@pytest.mark.parametrize("words, target", [
    ("getting started", "docs/tutorial/ticket-sales.html"),
    ("change port", "docs/how-to/run-a-node.html"),
    ("stop a service", "docs/how-to/run-a-node.html"),
    ("where are the logs", "docs/how-to/run-a-node.html"),
    ("delete all data", "docs/how-to/run-a-node.html"),
    ("port already in use", "docs/errors/node/address-in-use.html"),
    ("disk full", "docs/errors/node/disk-full.html"),
    ("liveness probe", "docs/reference/conditions.html"),
    ("saga", "docs/how-to/write-a-saga.html"),
    ("compensation", "docs/how-to/write-a-saga.html"),
    ("restore a backup", "docs/how-to/back-up-and-restore.html"),
    ("authentication", "docs/how-to/sign-in.html"),
    ("enable https", "docs/reference/http.html"),
    ("environment variables", "docs/how-to/configure-a-node.html"),
    ("add a field", "docs/how-to/change-a-schema.html"),
    ("add a node", "docs/how-to/scale.html"),
    ("unit test", "docs/how-to/test-a-system.html"),
    ("managementToken", "reference/settings.html"),
    ("cluster drain", "reference/commands.html"),
    ("crema_cluster_term", "reference/metrics.html"),
    ("idempotency-key-reused", "reference/errors.html"),
])
def test_the_page_is_among_the_first_three_results(searching, words, target):
    expect(search(searching, "").get_by_role("option")).to_have_count(0)
    expect(search(searching, words).locator(f":scope > :nth-child(-n+3) a[href*='{target}']").first).to_be_visible()


def test_search_leaves_out_the_internals(site):
    indexed = {item["location"].partition("#")[0] for item in json.loads((SITE / "search.json").read_bytes())["items"]}
    assert {"docs/tutorial/ticket-sales.html", "examples/bank/index.html", "README.ko.html"} <= indexed
    assert [name for name in indexed if re.match("CHANGELOG|docs/internals/adr/|docs/internals/formats/|source/|storage/|tests/", name)] == []


def test_the_api_reference_has_a_search(site, page):
    page.goto(site + "api/index.html")
    page.locator("#MSearchField").press_sequentially("permits_own")
    # Doxygen shows its results in a frame before version 1.9.5.
    results = page.frame_locator("iframe#MSearchResults") if page.locator("iframe#MSearchResults").count() else page.locator("#MSearchResults")
    results.get_by_role("link", name="permits_own").first.click()
    expect(page.locator(".contents")).to_contain_text("Allows the role these operations")


def test_every_diagram_is_drawn(site, page):
    # The theme draws into closed shadow roots, which a test cannot look into.
    page.add_init_script("const attach = Element.prototype.attachShadow; Element.prototype.attachShadow = function () { return attach.call(this, {mode: 'open'}) }")
    diagrams = {file: count for file in (REPOSITORY / "docs").rglob("*.md") if (count := file.read_text(encoding="utf-8").count("```mermaid"))}
    assert diagrams
    for file, count in diagrams.items():
        page.goto(site + str(file.relative_to(REPOSITORY).with_suffix(".html")).replace("README", "index"))
        expect(page.locator(".diagram svg[aria-roledescription]:not([aria-roledescription=error])")).to_have_count(count)


@pytest.mark.parametrize("path", ["index.html", "docs/explanation/concepts.html", "docs/reference/metrics.html", "reference/commands.html", "reference/settings.html"])
def test_a_page_is_as_wide_as_a_phone(site, page, path):
    page.set_viewport_size(PHONE)
    page.goto(site + path)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
