"""In a bucket with versioning, DELETE only hides an object. Expiry deletes the old versions too, or health says that it cannot."""

import contextlib
import http.client
import http.server
import re
import threading
import urllib.parse

import pytest

from crema import await_backup, place, wait_until
from erasure import SMALL_FILES, forget
from s3 import s3_server, send

VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"


class Proxy(http.server.BaseHTTPRequestHandler):
    """Stands before a real server. It makes versions look old, lists two on a page, and can refuse to delete them, as Object Lock does."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, headers, text = 403, [], b"<Error><Code>AccessDenied</Code></Error>"
        if "versions=" in self.path:
            status, text = 200, self.server.list_versions(self.path)
        elif not (self.server.is_locked and "versionId=" in self.path):
            with contextlib.closing(http.client.HTTPConnection(self.server.target.removeprefix("http://"))) as connection:
                connection.request(self.command, self.path, body, dict(self.headers))
                answer = connection.getresponse()
                status, headers, text = answer.status, answer.getheaders(), answer.read()
        self.send_response(status)
        for name, value in [*((n, v) for n, v in headers if n.lower().startswith("x-amz-")), ("Content-Length", len(text))]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_PUT = do_DELETE = forward

    def log_message(self, *_):
        pass


class Bucket(http.server.ThreadingHTTPServer):
    is_locked = is_old = False
    target = ""

    def list_versions(self, path):
        query = urllib.parse.urlsplit(path).query.replace("prefix=", "max-keys=2&prefix=")
        page = send("GET", f"{self.target}/bucket?{query}")
        return re.sub(r"<LastModified>\d{4}", "<LastModified>2004", page).encode() if self.is_old else page.encode()

    def versions(self, key):
        return len(re.findall("<VersionId>", send("GET", f"{self.target}/bucket?prefix={urllib.parse.quote(key, safe='')}&versions=")))


@pytest.fixture
def bucket(tmp_path_factory):
    with s3_server("seaweedfs", tmp_path_factory.mktemp("s3")) as (_, settings), Bucket(("127.0.0.1", 0), Proxy) as server:
        server.target = settings["backup.s3.endpoint"]
        server.settings = {**settings, "backup.s3.endpoint": f"http://127.0.0.1:{server.server_port}", "backup.url": "s3://bucket/live"}
        send("PUT", f"{server.target}/bucket?versioning=", VERSIONING)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def conditions(node):
    return {c["type"]: c for c in node.get("/actuator/conditions").json()["conditions"]}


def test_old_versions_are_deleted_after_the_retention_or_an_erasure_is_reported_as_incomplete(make_node, bucket):
    node = make_node({**SMALL_FILES, **bucket.settings})
    kept = place(node, "01011112222")
    place(node, "01098765432")
    forget(node, "phoneNumber=01098765432")
    await_backup(node)
    shard = re.search(r"<Key>(live/\w+/shard-0/)", send("GET", f"{bucket.target}/bucket?list-type=2"))[1]
    removed, foreign = shard + "bases/removed", "live/notes"
    for key in (removed, foreign):
        for method in ("PUT", "PUT", "DELETE"):
            send(method, f"{bucket.target}/bucket/{key}")
    assert bucket.versions(removed) == 3 and "ErasureIncomplete" not in conditions(node)

    bucket.is_old = bucket.is_locked = True
    node.restart()
    assert "may have the personal data" in wait_until(lambda: conditions(node).get("ErasureIncomplete"), "the report")["detail"]
    assert bucket.versions(removed) == 3

    bucket.is_locked = False
    node.restart()
    wait_until(lambda: bucket.versions(removed) == 0, "the removal of the versions")
    assert bucket.versions(foreign) == 3 and "ErasureIncomplete" not in conditions(node)
    node.stop()
    assert make_node(bucket.settings).get(f"/orders/{kept}").ok
