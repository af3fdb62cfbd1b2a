"""The stand-in for Stripe, Toss Payments and KakaoTalk (tools/sandbox/README.md), started on a free port."""

import functools
import pathlib
import subprocess
import threading
import time

import requests

from crema import BINARY, DEADLINE_S, barrier, free_port, wait_until

PROGRAM = BINARY.with_name("crema-sandbox")
PROVIDERS = ["stripe", "toss"]
STRIPE_KEY, STRIPE_WEBHOOK_SECRET, TOSS_KEY, KAKAO_KEY = "sk_test_sandbox", "whsec_sandbox", "test_sk_sandbox", "kakao_sandbox"


class Sandbox:
    """A context manager. `arguments` are those of crema-sandbox."""

    def __init__(self, directory, *arguments):
        self.directory, self.arguments = pathlib.Path(directory), arguments
        self.directory.mkdir(parents=True, exist_ok=True)
        self.port = free_port()
        self.base = f"http://127.0.0.1:{self.port}"
        self.process, self._local = None, threading.local()

    def __enter__(self):
        self.process = subprocess.Popen([PROGRAM, "--listen", f"127.0.0.1:{self.port}", *map(str, self.arguments)], stdout=subprocess.PIPE)
        assert self.process.stdout.readline(), "the sandbox did not start"
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def secret_file(self, secret):
        file = self.directory / secret
        file.write_text(secret + "\n")
        file.chmod(0o600)
        return file

    def settings(self, service):
        """The node settings for using this sandbox as "stripe", "toss" or "kakaotalk"."""
        if service == "kakaotalk":
            return {"notify.adapter": "kakaotalk", "kakaotalk.url": f"{self.base}/kakao", "kakaotalk.secretKeyFile": self.secret_file(KAKAO_KEY),
                    "kakaotalk.appKey": "app", "kakaotalk.senderKey": "sender"}
        secrets = {"stripe": {"apiKeyFile": STRIPE_KEY, "webhookSecretFile": STRIPE_WEBHOOK_SECRET}, "toss": {"secretKeyFile": TOSS_KEY}}[service]
        return {"payment.provider": service, f"{service}.url": f"{self.base}/{service}",
                **{f"{service}.{name}": self.secret_file(secret) for name, secret in secrets.items()}}

    def send_webhooks_to(self, provider, *nodes):
        """Call before the nodes start: it also sets each node's payment.publicUrl to its own URL, unless that is already set."""
        for node in nodes:
            node.settings.setdefault("payment.publicUrl", node.base)
        self.post("/sandbox/webhooks", json={provider: [f"{node.base}/webhooks/{provider}" for node in nodes]})

    @property
    def session(self):
        if not hasattr(self._local, "session"):
            self._local.session = requests.Session()
        return self._local.session

    def request(self, method, path, **options):
        """A request to the control API must succeed."""
        answer = self.session.request(method, self.base + path, timeout=DEADLINE_S, **options)
        assert answer.ok or not path.startswith("/sandbox/"), answer.text
        return answer

    get = functools.partialmethod(request, "GET")
    post = functools.partialmethod(request, "POST")
    patch = functools.partialmethod(request, "PATCH")
    delete = functools.partialmethod(request, "DELETE")

    def faults(self, **faults):
        """Replaces all faults. Without arguments, clears them."""
        self.request("PUT", "/sandbox/faults", json=faults)

    def pay(self, url, outcome="pay", returns=True):
        """Submits the payment page. With `returns`, follows one redirect back to the shop. Returns the last response."""
        answer = self.session.post(url, data={"outcome": outcome}, allow_redirects=False, timeout=DEADLINE_S)
        assert answer.status_code in (200, 303), answer.text
        if returns and answer.is_redirect:
            return self.session.get(answer.headers["Location"], allow_redirects=False, timeout=DEADLINE_S)
        return answer

    def ledger(self):
        return self.get("/sandbox/ledger").json()

    def payments(self, reference=None):
        return self.get("/sandbox/payments", params={"reference": reference}).json()

    def messages(self):
        return self.get("/sandbox/messages").json()

    def requests(self):
        return self.get("/sandbox/requests").json()

    def health(self):
        return self.get("/sandbox/health").json()

    def settle(self):
        self.post("/sandbox/settle")

    def wait_until_idle(self):
        """Waits until every webhook is delivered and no task is pending."""
        wait_until(lambda: self.health()["pending"] == 0, "an idle sandbox")

    def barrier(self, node, **options):
        """The node's barrier, which here also covers webhooks and their effects. A task that a fault has postponed needs settle() first."""
        end = time.monotonic() + DEADLINE_S
        while True:
            before = self.health()["requests"]
            self.wait_until_idle()
            barrier(node, **options)
            if self.health()["requests"] == before:  # only a request of the node can have caused another webhook
                return
            assert time.monotonic() < end, "the node keeps calling the sandbox"
