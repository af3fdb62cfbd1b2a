"""An isolated podman with locally built images, because a registry may be unreachable."""

import os
import subprocess

from crema import BINARY, REPOSITORY

COPIED_STAGE = "FROM scratch AS built\nCOPY crema copyright /\n\n"
ENGINE = """[engine]
runtime = "runc"
[network]
network_config_dir = "{0}/networks"
[containers]
default_ulimits = ["nofile=20000:20000", "nproc=4096:4096"]
"""
STORAGE = """[storage]
driver = "overlay"
graphroot = "{0}/images"
runroot = "{0}/run"
"""


class Podman:
    """Keeps all state under `directory`. `environment`: variables for podman commands."""

    def __init__(self, directory, environment=None):
        self.directory = directory
        (directory / "containers.conf").write_text(ENGINE.format(directory))
        (directory / "storage.conf").write_text(STORAGE.format(directory))
        self.environment = {**os.environ, **(environment or {}), "CONTAINERS_CONF": str(directory / "containers.conf"),
                            "CONTAINERS_STORAGE_CONF": str(directory / "storage.conf")}

    def attempt(self, *command, timeout=300):
        return subprocess.run(list(map(str, command)), env=self.environment, cwd=self.directory, capture_output=True, text=True, timeout=timeout)

    def run(self, *command, **options):
        done = self.attempt(*command, **options)
        assert done.returncode == 0, f"{command}: {done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout

    def build(self, name, text):
        (self.directory / "Containerfile").write_text(text)
        self.run("podman", "build", "--format", "docker", "--network", "host", "-f", "Containerfile", "-t", name, ".")

    def make_debian(self):
        self.run("mmdebstrap", "--variant=apt", "--aptopt=Apt::Install-Recommends \"false\"", "--dpkgopt=path-exclude=/usr/share/doc/*",
                 "--dpkgopt=path-exclude=/usr/share/locale/*", "--dpkgopt=path-exclude=/usr/share/man/*", "bookworm", "base.tar", timeout=900)
        self.run("podman", "import", "base.tar", "debian:bookworm-slim")

    def make_crema(self, name):
        """Builds the last stage of the shipped Dockerfile with the binary under test."""
        self.run("strip", "-o", "crema", BINARY)
        (self.directory / "copyright").write_text(self.run(REPOSITORY / "tools" / "notices.sh", BINARY.parent))
        shipped = (REPOSITORY / "Dockerfile").read_text()
        self.build(name, COPIED_STAGE + shipped[shipped.rindex("FROM"):])
