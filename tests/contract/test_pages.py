"""The web UI embedded in the binary: redirects, caching and security headers."""

import re

import pytest

from crema import REPOSITORY

pytestmark = pytest.mark.skipif(not (REPOSITORY / "web" / "package.json").exists(), reason="this tree has no pages")

BROWSER = {"Accept": "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"}


def files_of(page):
    return re.findall(r'(?:src|href)="(/[^"]+)"', page)


def test_a_browser_is_led_to_the_pages_and_a_program_gets_links(node):
    led = node.get("/", headers=BROWSER, allow_redirects=False)
    assert led.status_code == 302 and led.headers["Location"] == "/ui/" and led.headers["Vary"] == "Accept"
    assert node.get("/", headers=BROWSER).headers["Content-Type"].startswith("text/html")
    assert "orders" in node.get("/").json()["_links"]
    assert node.get("/ui", allow_redirects=False).headers["Location"] == "/ui/"


def test_every_file_that_the_page_names_is_there_and_guarded(node):
    page = node.get("/ui/orders/17")  # a client-side route
    assert 'data-system="cafeteria"' in page.text and 'data-heartbeat-ms="15000"' in page.text
    named = files_of(page.text)
    assert {path.rsplit(".", 1)[1] for path in named} >= {"js", "css", "svg"}
    for path in named:
        answer = node.get(path)
        assert answer.status_code == 200 and not answer.headers["Content-Type"].startswith("text/html"), path
        assert answer.headers["X-Content-Type-Options"] == "nosniff"
    policy = page.headers["Content-Security-Policy"]
    assert "default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy
    assert page.headers["X-Frame-Options"] == "DENY" and page.headers["Referrer-Policy"] == "same-origin"


def test_a_file_with_a_hash_is_kept_for_a_year_and_the_page_is_asked_about(node):
    page = node.get("/ui/")
    assert page.headers["Cache-Control"] == "no-cache"
    script = next(path for path in files_of(page.text) if path.endswith(".js"))
    packed, plain = (node.get(script, headers={"Accept-Encoding": coding}) for coding in ("gzip, deflate, br, zstd", "identity"))
    assert packed.headers["Cache-Control"] == "public, max-age=31536000, immutable"
    assert packed.headers["Content-Encoding"] == "gzip" and packed.content == plain.content
    assert int(packed.headers["Content-Length"]) < int(plain.headers["Content-Length"]) == len(plain.content)
    for path, first in (("/ui/", page), (script, packed)):
        again = node.get(path, headers={"If-None-Match": first.headers["ETag"]})
        assert again.status_code == 304 and again.content == b""
    head = node.request("HEAD", script)
    assert head.status_code == 200 and head.headers["ETag"] == packed.headers["ETag"] and head.content == b""


def test_what_is_no_page_is_told(node):
    assert node.get("/ui/app-0LDER0NE.js").status_code == 404
    assert node.post("/ui/", json={}).status_code == 405


def test_several_systems_have_their_own_pages(make_node):
    house = make_node(system="--all")
    first = house.get("/", headers=BROWSER, allow_redirects=False).headers["Location"]
    assert re.fullmatch(r"/\w+/ui/", first)
    assert set(house.get("/").json()["_links"]) >= {"hotel", "rewards"}
    page = house.get("/hotel/ui/")
    assert 'data-system="hotel"' in page.text
    assert all(path.startswith("/hotel/ui/") and house.get(path).status_code == 200 for path in files_of(page.text))
