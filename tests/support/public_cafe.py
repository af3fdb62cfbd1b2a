"""A café as it runs on the internet, with TLS and device sign-in, and clients that choose their loopback address."""

import base64
import functools
import http.client
import json
import os
import secrets
import ssl

from cafe import create
from crema import DEADLINE_S, Node, run
from devices import DEVICES, owner_link

PAGE = {"Crema-Page": "1"}


class PublicCafe(Node):
    """Its own requests are the owner's."""

    def __init__(self, directory, settings=None, **options):
        super().__init__(directory, system="cafe", **options)
        keys = self.directory / "secrets"
        assert run("certs", keys, "localhost", binary=self.binary).returncode == 0
        self.base, self.authority = f"https://localhost:{self.port}", str(keys / "authority.pem")
        self.settings = {**DEVICES, "http.certificateFile": keys / "localhost.pem", "http.keyFile": keys / "localhost-key.pem",
                         "payment.publicUrl": self.base, **(settings or {})}

    def start(self):
        self.launch()
        self.session.headers.update(self.sign_in(owner_link(self).partition("#")[2]))
        return self

    def request(self, method, path, **options):
        return super().request(method, path, verify=self.authority, **options)

    @functools.cached_property
    def tls(self):
        return ssl.create_default_context(cafile=self.authority)

    def sign_in(self, link):
        answer = Client(self, "127.0.9.1", PAGE).ask("POST", "/session", {"link": link})
        assert answer.status == 200, answer.body
        return {"Cookie": answer.headers["Set-Cookie"].partition(";")[0], **PAGE}

    def new_barista(self):
        """Returns the device's headers."""
        key = secrets.token_hex(16)
        return self.sign_in(f"{create(self, '/devices', {'name': 'Counter', 'role': 'barista', 'key': key})}.{key}")

    def add_pictures(self, count):
        """Each adds 40 kB to /pictures."""
        for _ in range(count):
            create(self, "/pictures", {"dataUrl": "data:image/jpeg;base64," + base64.b64encode(os.urandom(30_000)).decode()})


def exceeded_quotas(node):
    """The last address that exceeded each quota."""
    return node.get("/actuator/health", headers=node.as_manager).json()["components"].get("quotas", {}).get("details", {})


class Client(http.client.HTTPSConnection):
    """One connection. It is opened by the first request."""

    def __init__(self, cafe, source, headers=None):
        super().__init__("localhost", cafe.port, timeout=DEADLINE_S, source_address=(source, 0), context=cafe.tls)
        self.cafe, self.headers = cafe, {"Content-Type": "application/json", **(headers or {})}

    def begin(self, method, path, body=None, headers=None):
        """Returns the response without reading its body."""
        self.request(method, path, None if body is None else json.dumps(body), self.headers | (headers or {}))
        return self.getresponse()

    def ask(self, *request):
        answer = self.begin(*request)
        answer.body = answer.read()
        return answer
