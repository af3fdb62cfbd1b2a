"""A real S3 server on loopback, which checks signatures: SeaweedFS, with one bucket."""

import contextlib
import json
import shutil
import subprocess

import pytest

from crema import REPOSITORY, free_port, wait_until

WEED = REPOSITORY / "build" / "s3" / "bin" / "weed"
KEY = "tester:a/secret+key"


def put(url):
    """Creates a bucket or empty objects. The URL may have a range, such as [1-9]."""
    command = ["curl", "--fail", "--fail-early", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", KEY, "-X", "PUT", url]
    return subprocess.run(command, capture_output=True).returncode == 0


@contextlib.contextmanager
def s3_server(directory):
    """Yields the server's process, and a node's settings for it."""
    if not WEED.exists() and not shutil.which("micromamba"):
        pytest.skip("tests/tools/install-s3.sh needs micromamba")
    subprocess.run([REPOSITORY / "tests" / "tools" / "install-s3.sh"], check=True)
    identity = {"name": "tester", "credentials": [dict(zip(("accessKey", "secretKey"), KEY.split(":")))], "actions": ["Admin", "Read", "Write", "List"]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    (directory / "key").write_text(KEY + "\n")
    ports = {f"{part}.port{kind}": free_port() for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")}
    endpoint = f"http://127.0.0.1:{ports['s3.port']}"
    command = [WEED, "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=32",
               "-volume.minFreeSpace=0", "-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", *(f"-{name}={port}" for name, port in ports.items())]
    with open(directory / "weed.out", "wb") as out, subprocess.Popen(command, cwd=directory, stdout=out, stderr=out) as server:
        try:
            wait_until(lambda: put(f"{endpoint}/bucket"), "a bucket", pause_s=0.25)
            yield server, {"backup.s3.endpoint": endpoint, "backup.s3.credentialsFile": directory / "key"}
        finally:
            server.kill()
