"""An HTTP client that behaves like a browser: it keeps cookies, and sends the headers that a page's script would send."""

import html
import http.cookiejar
import re
import urllib.parse

import requests

from crema import DEADLINE_S

REDIRECTS_MAX = 20


class Session(requests.Session):
    """Sends Secure cookies to localhost without TLS, as browsers do."""

    def __init__(self):
        super().__init__()
        self.cookies.set_policy(http.cookiejar.DefaultCookiePolicy(secure_protocols=("http", "https")))

    def prepare_request(self, request):
        prepared = super().prepare_request(request)
        if "Cookie" not in (request.headers or {}):  # requests copies the cookies, but not the policy
            prepared.headers.pop("Cookie", None)
            if sent := requests.cookies.get_cookie_header(self.cookies, prepared):
                prepared.headers["Cookie"] = sent
        return prepared


class Browser:
    def __init__(self, base):
        self.base = base
        self.session = Session()

    def request(self, method, path, **options):
        """Sends a request as one of the node's pages would."""
        url = urllib.parse.urljoin(self.base + "/", path)
        headers = {"Crema-Page": "1", "Origin": self.base, "Sec-Fetch-Site": "same-origin"} if method not in ("GET", "HEAD") else {}
        return self.session.request(method, url, headers={**headers, **options.pop("headers", {})}, timeout=DEADLINE_S, allow_redirects=False, **options)

    def get(self, path, **options):
        return self.request("GET", path, **options)

    def post(self, path, **options):
        return self.request("POST", path, **options)

    def who(self):
        answer = self.get("/session")
        assert answer.status_code == 200, answer.text
        return answer.json()

    def cookie(self, name="crema-session"):
        """Returns the cookie's value, or None if it is not set."""
        return next((c.value for c in self.session.cookies if c.name == name), None)

    def follow(self, url, until, fields):
        """Follows redirects and submits each form with `fields`, until it is redirected to a URL that starts with `until`."""
        answer = self.get(url)
        for _ in range(REDIRECTS_MAX):
            if answer.status_code in (302, 303):
                url = urllib.parse.urljoin(answer.url, answer.headers["Location"])
                if url.startswith(until):
                    return url
                answer = self.get(url)
                continue
            form = re.search(r'<form[^>]*action="([^"]+)"', answer.text)
            assert answer.status_code == 200 and form, f"{answer.status_code} {answer.url}\n{answer.text[:2000]}"
            hidden = dict(re.findall(r'<input type="hidden" name="([^"]+)" value="([^"]*)"', answer.text))
            answer = self.session.post(urllib.parse.urljoin(answer.url, html.unescape(form[1])), data={**hidden, **fields}, timeout=DEADLINE_S,
                                       allow_redirects=False)
        raise AssertionError(f"no end of redirects at {url}")
