"""Real S3 servers on loopback, with one bucket each. Both check signatures, and rclone is strict about headers, such as Content-Length."""

import contextlib
import json
import shutil
import subprocess

import pytest

from crema import REPOSITORY, free_port, wait_until

KEY = "tester:a/secret+key"


def put(url):
    """Creates a bucket or empty objects. The URL may have a range, such as [1-9]."""
    command = ["curl", "--fail", "--fail-early", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", KEY, "-X", "PUT",
               "--header", "Content-Length: 0", "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", url]
    return subprocess.run(command, capture_output=True).returncode == 0


def send(method, url, body=""):
    """Returns the body of a successful response. The parameters of the URL must be sorted."""
    command = ["curl", "--fail", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", KEY, "-X", method,
               "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *(["--data-binary", body] if method == "PUT" else []), url]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def seaweedfs(programs, directory, port):
    identity = {"name": "tester", "credentials": [dict(zip(("accessKey", "secretKey"), KEY.split(":")))], "actions": ["Admin", "Read", "Write", "List"]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    ports = {f"{part}.port{kind}": free_port() for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")} | {"s3.port": port}
    return [programs / "weed", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.peers=none", "-master.volumeSizeLimitMB=64",
            "-volume.max=32", "-volume.minFreeSpace=0", "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", *(f"-{name}={n}" for name, n in ports.items())]


def rclone(programs, directory, port):
    (directory / "buckets").mkdir()
    return [programs / "rclone", "serve", "s3", "buckets", "--config=", "--cache-dir=cache", f"--addr=127.0.0.1:{port}", "--auth-key", KEY.replace(":", ",")]


SERVERS = {"seaweedfs": seaweedfs, "rclone": rclone}


@contextlib.contextmanager
def s3_server(name, directory):
    """Yields the process of one of SERVERS, and a node's settings for it."""
    programs = REPOSITORY / "build" / "s3" / name / "bin"
    if not programs.exists() and not shutil.which("micromamba"):
        pytest.skip("tests/tools/install-s3.sh needs micromamba")
    subprocess.run([REPOSITORY / "tests" / "tools" / "install-s3.sh", name], check=True)
    (directory / "key").write_text(KEY + "\n")
    port = free_port()
    endpoint, command = f"http://127.0.0.1:{port}", SERVERS[name](programs, directory, port)
    with open(directory / "server.out", "wb") as out, subprocess.Popen(command, cwd=directory, stdout=out, stderr=out) as server:
        try:
            wait_until(lambda: put(f"{endpoint}/bucket"), "a bucket", pause_s=0.25)
            yield server, {"backup.s3.endpoint": endpoint, "backup.s3.credentialsFile": directory / "key"}
        finally:
            server.kill()
