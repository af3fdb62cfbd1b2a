"""How a node gets credentials for a bucket, and what a secured bucket needs in a request. One server plays S3, STS and the metadata services."""

import base64
import hashlib
import http.server
import json
import os
import subprocess
import threading
import time
import urllib.parse

import pytest

from crema import BINARY, run, wait_until

ROLE = {"AccessKeyId": "role", "SecretAccessKey": "not-a-secret", "Token": "session"}
FROM_STS = """<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>role</AccessKeyId>
<SecretAccessKey>not-a-secret</SecretAccessKey><SessionToken>session</SessionToken></Credentials></AssumeRoleWithWebIdentityResult>
</AssumeRoleWithWebIdentityResponse>"""


class Amazon(http.server.BaseHTTPRequestHandler):
    def answer(self, body):
        if self.path.startswith("/bucket"):
            self.server.to_bucket.append((self.command, self.headers, body))
            if self.server.failures:
                return self.server.failures.pop(0)
            return (200, "<ListBucketResult/>") if "list-type" in self.path or self.command == "PUT" else (404, "")
        if (self.command, self.path) == ("PUT", "/latest/api/token"):
            return 200, "imds"
        if self.headers["X-aws-ec2-metadata-token"] == "imds":
            return 200, json.dumps(ROLE) if self.path.endswith("/security-credentials/shop") else "shop"
        if (self.path, self.headers["Authorization"]) == ("/container", "proof+1"):
            return 200, json.dumps(ROLE)
        if self.server.from_sts:
            return self.server.from_sts.pop(0)
        form = dict(urllib.parse.parse_qsl(body.decode()))
        return (200, FROM_STS) if (form.get("WebIdentityToken"), form.get("RoleArn")) == ("proof+1", "arn:aws:iam::1:role/shop") else (403, "")

    def serve(self):
        status, text = self.answer(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        self.send_response(status)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        pause_s = self.server.takes_s.pop() / len(text) if self.server.takes_s else 0
        for piece in text if pause_s else [text]:
            self.wfile.write(piece.encode())
            time.sleep(pause_s)

    do_GET = do_PUT = do_POST = serve

    def log_message(self, *_):
        pass


@pytest.fixture
def amazon():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Amazon) as server:
        server.to_bucket, server.failures, server.from_sts, server.url = [], [], [], f"http://127.0.0.1:{server.server_port}"
        server.takes_s = []  # how long the next responses take, at a steady rate
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def dry_run(amazon, **variables):
    others = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    return run("restore", "s3://bucket/shop", "--dry-run", env={**others, "AWS_ENDPOINT_URL": amazon.url, "AWS_REGION": "eu-west-1", **variables}).stderr


@pytest.mark.parametrize("variables", [
    {"AWS_ACCESS_KEY_ID": "role", "AWS_SECRET_ACCESS_KEY": "not-a-secret", "AWS_SESSION_TOKEN": "session"},
    {"AWS_WEB_IDENTITY_TOKEN_FILE": "{file}", "AWS_ROLE_ARN": "arn:aws:iam::1:role/shop"},
    {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "{url}/container", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "{file}"},
    {"AWS_EC2_METADATA_SERVICE_ENDPOINT": "{url}"},
], ids=["variables", "web identity", "container", "instance"])
def test_credentials_come_from_where_the_sdks_look(amazon, tmp_path, variables):
    (tmp_path / "token").write_text("proof+1")
    said = dry_run(amazon, **{name: value.format(url=amazon.url, file=tmp_path / "token") for name, value in variables.items()})
    assert "there is no backup at this location" in said
    _, headers, _ = amazon.to_bucket[0]
    assert headers["x-amz-security-token"] == "session"
    assert all(part in headers["Authorization"] for part in ("Credential=role/", "/eu-west-1/s3/", ";x-amz-security-token"))


def test_missing_credentials_are_named(amazon):
    assert "set backup.s3.credentialsFile or AWS_ACCESS_KEY_ID" in dry_run(amazon, AWS_EC2_METADATA_DISABLED="true")


def error(status, code):
    return status, f"<Error><Code>{code}</Code></Error>"


@pytest.mark.parametrize("failure", [error(503, "SlowDown"), error(400, "RequestTimeout"), error(200, "InternalError"), (200, "<ListBucketRes")])
def test_a_restore_outlasts_a_temporary_error(amazon, failure):
    amazon.failures = [failure]
    said = dry_run(amazon, AWS_ACCESS_KEY_ID="role", AWS_SECRET_ACCESS_KEY="not-a-secret")
    assert f"failed ({failure[0]}" in said and "Trying again" in said and "there is no backup at this location" in said


def test_a_slow_download_is_not_cut_off(amazon):
    amazon.takes_s, amazon.failures = [130], [(200, f"<ListBucketResult>{' ' * 1000}</ListBucketResult>")]
    variables = {"AWS_ENDPOINT_URL": amazon.url, "AWS_ACCESS_KEY_ID": "role", "AWS_SECRET_ACCESS_KEY": "not-a-secret"}
    said = subprocess.run([BINARY, "restore", "s3://bucket/shop", "--dry-run"], env=variables, capture_output=True, text=True).stderr
    assert "Trying again" not in said and "there is no backup at this location" in said


def test_a_final_error_is_not_repeated(amazon):
    amazon.failures = [error(400, "ExpiredToken")]  # nothing can renew the credentials of the variables
    assert "400 ExpiredToken" in dry_run(amazon, AWS_ACCESS_KEY_ID="role", AWS_SECRET_ACCESS_KEY="not-a-secret")
    assert len(amazon.to_bucket) == 1


def test_credentials_are_renewed_after_a_temporary_error_of_sts_and_when_they_have_expired(amazon, tmp_path):
    (tmp_path / "token").write_text("proof+1")
    expired = FROM_STS.replace("session", "old").replace("</Credentials>", "<Expiration>2001-01-01T00:00:00Z</Expiration></Credentials>")
    amazon.from_sts = [(400, "<ErrorResponse><Error><Code>IDPCommunicationError</Code></Error></ErrorResponse>"), (200, expired),
                       (200, FROM_STS.replace("session", "revoked"))]
    amazon.failures = [error(503, "SlowDown"), error(400, "ExpiredToken")]
    said = dry_run(amazon, AWS_WEB_IDENTITY_TOKEN_FILE=str(tmp_path / "token"), AWS_ROLE_ARN="arn:aws:iam::1:role/shop")
    assert "400 IDPCommunicationError" in said and "there is no backup at this location" in said
    assert [headers["x-amz-security-token"] for _, headers, _ in amazon.to_bucket[:3]] == ["old", "revoked", "session"]


def test_each_upload_has_the_checksum_that_object_lock_requires(amazon, make_node, tmp_path):
    (tmp_path / "key").write_text("role:not-a-secret")
    make_node({"backup.url": "s3://bucket/shop", "backup.s3.endpoint": amazon.url, "backup.s3.credentialsFile": tmp_path / "key"})
    wait_until(lambda: any(body for _, _, body in amazon.to_bucket), "an upload")
    for method, headers, body in list(amazon.to_bucket):
        assert method != "PUT" or base64.b64decode(headers["Content-MD5"]) == hashlib.md5(body).digest()
