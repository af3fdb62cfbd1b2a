"""Runs security scanners against the HTTP API with TLS."""

import subprocess
import xml.etree.ElementTree as xml

import pytest

from crema import await_log, run


@pytest.fixture(scope="module")
def certificates(tmp_path_factory):
    directory = tmp_path_factory.mktemp("certificates")
    assert run("certs", directory, "localhost").returncode == 0
    return directory


@pytest.fixture
def port(make_node, certificates):
    node = make_node({"http.certificateFile": certificates / "localhost.pem", "http.keyFile": certificates / "localhost-key.pem"}, started=False)
    node.launch()
    await_log(node, "serves")
    return str(node.port)


def scan(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=150)
    assert done.returncode == 0, done.stderr
    return xml.fromstring(done.stdout)


def test_sslscan_finds_only_modern_protocols_and_ciphers(port):
    found = scan("sslscan", "--xml=-", "--no-colour", f"127.0.0.1:{port}").find("ssltest")
    enabled = {(p.get("type"), p.get("version")) for p in found.iter("protocol") if p.get("enabled") == "1"}
    assert enabled == {("tls", "1.2"), ("tls", "1.3")}
    ciphers = [c.get("cipher") for c in found.iter("cipher")]
    assert ciphers and all("GCM" in c or "CHACHA20" in c for c in ciphers)
    assert all(c.startswith(("ECDHE-", "TLS_")) for c in ciphers)
    assert found.find("renegotiation").get("supported") == "0"
    assert {h.get("vulnerable") for h in found.iter("heartbleed")} == {"0"}


def test_nmap_gives_its_best_mark(port):
    found = scan("nmap", "-Pn", "-p", port, "--script", "ssl-enum-ciphers", "-oX", "-", "127.0.0.1")
    assert [e.text for e in found.iter("elem") if e.get("key") == "least strength"] == ["A"]
