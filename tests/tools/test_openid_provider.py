"""A real OpenID provider: browser sign-in, and token validation, also after key rotation and during an outage."""

import hashlib
import json
import os
import re
import subprocess
import time

import pytest
import requests

from browser import Browser
from crema import DEADLINE_S, Node, await_listener, free_port, run, wait_until
from tools import HERE, TOOLS


class Provider:
    def __init__(self):
        self.port, self.process = free_port(), None
        self.issuer = f"http://127.0.0.1:{self.port}"

    def start(self):
        self.process = subprocess.Popen(["node", HERE / "openid_provider.cjs", str(self.port)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                        env={**os.environ, "NODE_PATH": str(TOOLS / "node_modules")})
        await_listener(self.port)

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def token(self, algorithm="ES256", audience="crema"):
        asked = {"grant_type": "client_credentials", "resource": f"urn:{algorithm}:{audience}"}
        answer = requests.post(self.issuer + "/token", data=asked, auth=("till", "secret%20of%20the%20till"), timeout=DEADLINE_S)
        assert answer.ok, answer.text
        return answer.json()["access_token"]


@pytest.fixture(scope="module")
def only_provider():
    made = Provider()
    yield made
    made.stop()


@pytest.fixture
def provider(only_provider):
    """The running provider, restarted if the previous test stopped it."""
    if only_provider.process is None or only_provider.process.poll() is not None:
        only_provider.start()
    return only_provider


def test_the_tokens_of_a_real_provider_count(provider, make_node):
    node = make_node({"security.keysUrl": provider.issuer + "/jwks", "security.issuer": provider.issuer, "security.keysRefreshSeconds": 1})

    def ask(token):
        return requests.get(node.base + "/drinks", headers={"Authorization": f"Bearer {token}"}, timeout=DEADLINE_S)
    for algorithm in ("RS256", "PS256", "ES256", "EdDSA"):
        assert ask(provider.token(algorithm)).status_code == 200, algorithm
    other = ask(provider.token(audience="warehouse"))
    assert other.status_code == 401 and other.json()["detail"] == "The token is for another audience."

    old = provider.token()
    provider.stop()
    assert ask(old).status_code == 200
    provider.start()
    new = provider.token()
    wait_until(lambda: ask(new).status_code == 200, "the new keys")
    assert ask(old).status_code == 401


SECRET = "secret:+100%"


@pytest.fixture
def serve(provider, make_node):
    def start(**settings):
        return make_node({"security.keysUrl": provider.issuer + "/jwks", "security.issuer": provider.issuer, "security.clientId": "the node",
                          "security.clientSecret": SECRET, **settings})
    return start


def at_provider(browser, to="/ui/", change=lambda url: url):
    """Signs in at the provider as kim. Returns the URL that the provider redirects to."""
    begun = browser.get("/session/sign-in", params={"to": to})
    assert begun.status_code == 302, begun.text
    return browser.follow(change(begun.headers["Location"]), browser.base + "/session/callback", {"login": "kim", "password": "anything"})


def test_somebody_signs_in_by_a_browser_and_out_again(serve):
    node = serve()
    browser = Browser(node.base)
    assert browser.who() == {"asks": True, "signedIn": False, "issuer": True}
    assert browser.get("/drinks").status_code == 401

    back = at_provider(browser, "/ui/drinks?status=Made#2")
    entered = browser.get(back)
    assert entered.status_code == 302 and entered.headers["Location"] == "/ui/drinks?status=Made#2"
    assert "SameSite=Strict" in entered.headers["Set-Cookie"] and browser.cookie("crema-sign-in") is None
    who = browser.who()
    assert who.pop("until").endswith("Z")
    assert who == {"asks": True, "signedIn": True, "name": "kim of the counter", "roles": ["barista"], "own": {}}
    assert browser.get("/drinks").status_code == 200
    assert browser.get("/sales").status_code == 403  # forbidden for a barista

    token = browser.cookie()
    assert browser.request("DELETE", "/session").status_code == 204
    assert browser.cookie() is None and not browser.who()["signedIn"]
    for way in ({"Cookie": f"crema-session={token}"}, {"Authorization": f"Bearer {token}"}):
        assert requests.get(node.base + "/drinks", headers=way, timeout=DEADLINE_S).status_code == 401

    logs = node.data / "logs"
    node.stop()  # flushes the log files
    audit = [json.loads(line) for line in (logs / "audit.log").read_text().splitlines()]
    assert len(audit) >= 6
    sessions = [line for line in audit if line["who"] == "kim" and "/session" in line["target"]]
    assert [(line["method"], line["status"]) for line in sessions] == [("GET", 302), ("DELETE", 204)]
    code = re.search("code=([^&]+)", back)[1]
    told = "".join(file.read_text() for file in logs.iterdir()) + node.output.read_text()
    assert "/session/callback?code=***" in told
    for secret in (code, token, token.rsplit(".", 1)[1], SECRET):
        assert secret not in told


def test_a_sign_in_counts_once_and_for_the_browser_that_began_it(serve):
    node = serve()
    browser, other = Browser(node.base), Browser(node.base)
    back = at_provider(browser)
    stolen = other.get(back)
    assert stolen.status_code == 401 and "did not start in this browser" in stolen.json()["detail"]
    attempt = {"Cookie": f"crema-sign-in={browser.cookie('crema-sign-in')}"}
    wrong = Browser(node.base).get(re.sub("state=[^&]+", "state=" + "0" * 64, back), headers=attempt)
    assert wrong.status_code == 401 and "did not start in this browser" in wrong.json()["detail"]
    assert browser.get(back).status_code == 302
    assert browser.get(back).status_code == 401  # its cookie is gone …
    again = other.get(back, headers=attempt)     # … and would not help
    assert again.status_code == 401 and "has already ended" in again.json()["detail"]
    node.restart()                               # the node forgets the used code, but the provider does not
    replayed = other.get(back, headers=attempt)
    assert replayed.status_code == 401 and "rejected the authorization code" in replayed.json()["detail"]
    assert not other.who()["signedIn"]


@pytest.mark.parametrize("changed, why", [("nonce", "belongs to another sign-in"), ("code_challenge", "rejected the authorization code")])
def test_the_answer_to_another_sign_in_does_not_count(serve, changed, why):
    browser = Browser(serve().base)
    back = at_provider(browser, change=lambda url: re.sub(f"(?<=[?&]){changed}=[^&]+", f"{changed}={'a' * 43}", url))
    rejected = browser.get(back)
    assert rejected.status_code == 401 and why in rejected.json()["detail"]
    assert browser.cookie() is None


def test_a_token_for_others_lets_nobody_in(serve):
    browser = Browser(serve(**{"security.audience": "warehouse"}).base)
    rejected = browser.get(at_provider(browser))
    assert rejected.status_code == 403 and "The token is for another audience." in rejected.json()["detail"]
    assert browser.cookie() is None


def test_a_cookie_that_leads_to_another_host_does_not_count(serve):
    attempt = f"{'a' * 64}.{int(time.time()) + 500}.//evil.example/"
    state = hashlib.sha256(f"state {attempt}".encode()).hexdigest()
    rejected = Browser(serve().base).get("/session/callback", params={"code": "x", "state": state}, headers={"Cookie": f"crema-sign-in={attempt}"})
    assert rejected.status_code == 401 and "did not start in this browser" in rejected.json()["detail"]


def test_who_does_not_want_to_is_not_signed_in(serve):
    browser = Browser(serve().base)
    begun = browser.get("/session/sign-in").headers["Location"]
    state = re.search("state=([^&]+)", begun)[1]
    rejected = browser.get("/session/callback", params={"error": "access_denied", "state": state}, headers={"Accept": "text/html"})
    assert rejected.status_code == 401 and "access_denied" in rejected.json()["detail"]
    assert rejected.headers["Refresh"] == "0;url=/ui/?signIn=rejected"  # that page shows a localized message


def test_while_the_provider_is_away_nobody_signs_in_and_who_is_in_stays(serve, provider):
    node = serve()
    browser, late = Browser(node.base), Browser(node.base)
    assert browser.get(at_provider(browser)).status_code == 302
    back = at_provider(late)
    provider.stop()
    assert browser.get("/drinks").status_code == 200
    for path in ("/session/sign-in", back):
        away = late.get(path)
        assert away.status_code == 503 and away.json()["type"] == "/problems/issuer-unavailable" and int(away.headers["Retry-After"]) > 0


@pytest.mark.parametrize("to", ["https://evil.example/", "//evil.example/ui/", "/\\evil.example", "/orders", "/ui", "/ui/../session", "/ui/%2E%2e/orders",
                                "/ui/.", "/ui/a b", "/ui/;x", "/ui/\r\nSet-Cookie: a=b", "/ui/" + "a" * 4096, ""])
def test_a_sign_in_leads_only_to_pages(shared, to):
    rejected = Browser(shared.base).get("/session/sign-in", params={"to": to})
    assert rejected.status_code == 400 and rejected.json()["field"] == "to"


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    """A node that never needs to contact its issuer."""
    keys = tmp_path_factory.mktemp("keys")
    assert run("token", keys, "--role", "nobody").returncode == 0
    node = Node(tmp_path_factory.mktemp("node"), {"security.keysFile": keys / "tokens.json", "security.issuer": "http://127.0.0.1:1", "security.clientId": "x"})
    yield node.start()
    node.kill9()
