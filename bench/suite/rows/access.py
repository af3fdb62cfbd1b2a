"""The cost of access control and TLS."""

import contextlib
import re
import subprocess

import crema
from suite.figures import MeasuredWrongly, Metric, RowResult, at_least
from suite.load import measure as run
from suite.pairs import measure_in_turn, ratios
from suite.servers import listens, node


class SecureNode(crema.Node):
    def start(self):
        self.launch()
        crema.wait_until(lambda: listens(self.port), what="the HTTP listener")
        return self


def made(*command):
    done = crema.run(*command)
    if done.returncode != 0:
        raise MeasuredWrongly(done.stderr)
    return done.stdout.strip()


def handshakes_per_second(port, seconds):
    """Measures sequential clients, each with a new TLS session."""
    done = subprocess.run(["openssl", "s_time", "-connect", f"127.0.0.1:{port}", "-new", "-time", str(seconds)], capture_output=True, text=True)
    found = re.search(r"(\d+) connections in (\d+) real seconds", done.stdout)
    if found is None:
        raise MeasuredWrongly(f"openssl s_time gave no result: {done.stdout[-200:]}{done.stderr[-200:]}")
    return int(found[1]) / int(found[2])


@contextlib.contextmanager
def openssl_server(directory):
    """Yields the server's port."""
    port = crema.free_port()
    process = subprocess.Popen(["openssl", "s_server", "-accept", str(port), "-cert", directory / "localhost.pem", "-key",
                                directory / "localhost-key.pem", "-www", "-quiet"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        crema.wait_until(lambda: listens(port), what="openssl s_server")
        yield port
    finally:
        process.kill()
        process.wait()


def measure(bench):
    secrets = bench.directory / "secrets"
    made("certs", secrets, "localhost")
    token = made("token", secrets, "--role", "manager")
    asks = {"security.keysFile": secrets / "tokens.json", **bench.settings}
    tls = {"http.certificateFile": secrets / "localhost.pem", "http.keyFile": secrets / "localhost-key.pem", **bench.settings}
    with node(bench.directory / "open", bench.settings) as free, node(bench.directory / "asks", asks) as asking, \
            node(bench.directory / "tls", tls, make=SecureNode) as secure, openssl_server(secrets) as other:
        def plain(n, seconds):
            return run(free.port, "post", seed=n, seconds=seconds)
        with_token = measure_in_turn(bench, "token", plain, lambda n, s: run(asking.port, "post", seed=n, seconds=s, token=token))
        over_tls = measure_in_turn(bench, "TLS", plain, lambda n, s: run(secure.port, "post", seed=n, seconds=s, scheme="https"))
        greetings = [(handshakes_per_second(secure.port, bench.seconds), handshakes_per_second(other, bench.seconds))
                     for _ in range(bench.rounds)]
    return RowResult("access", [
        Metric("orders with a token / without", "", ratios(with_token), at_least(0.9)),
        Metric("orders over TLS / in plain text", "", ratios(over_tls), at_least(0.85)),
        Metric("handshakes / openssl s_server", "", [own / theirs for own, theirs in greetings], at_least(0.7)),
        Metric("handshakes", "/s", [own for own, _ in greetings]),
    ])
