"""Debian's PostgreSQL server for one test. It can be queried with psql, killed and restarted."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from crema import free_port, wait_until

PROGRAMS = next(iter(sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), reverse=True)), None)


class Database:
    """Keeps its files outside pytest's directories: the server does not run as root, and its user cannot read those directories."""

    def __init__(self, settings=None):
        self.settings = settings or {}
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="crema-postgresql-"))
        self.port, self.process = free_port(), None
        self.as_owner = []
        if os.geteuid() == 0:
            shutil.chown(self.directory, "postgres")
            self.as_owner = ["runuser", "-u", "postgres", "--"]
        subprocess.run([*self.as_owner, PROGRAMS / "initdb", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--no-sync", self.directory / "data"],
                       stdout=subprocess.DEVNULL, check=True)
        self.start()

    @property
    def url(self):
        return f"postgresql://postgres@127.0.0.1:{self.port}/postgres"

    def start(self):
        settings = [f"--port={self.port}", f"--unix_socket_directories={self.directory}", "--listen_addresses=127.0.0.1"]
        settings += [f"--{name}={value}" for name, value in self.settings.items()]
        with open(self.directory / "server.log", "ab") as log:
            self.process = subprocess.Popen([*self.as_owner, PROGRAMS / "postgres", "-D", self.directory / "data", *settings], stdout=log, stderr=log)
        wait_until(lambda: subprocess.run([PROGRAMS / "pg_isready", "-q", "-h", "127.0.0.1", "-p", str(self.port)]).returncode == 0, "the database's start")

    def kill9(self):
        """Kills the server and its children. Unsynced data may be lost."""
        children = subprocess.run(["pgrep", "-P", str(self.pid())], capture_output=True, text=True).stdout.split()
        self.signal(signal.SIGKILL)
        wait_until(lambda: not any(pathlib.Path("/proc", child).exists() for child in children), "the end of its children")

    def pid(self):
        return int((self.directory / "data" / "postmaster.pid").read_text().split()[0])

    def signal(self, what):
        """Signals the server process, which may be a child of runuser, and waits for it to exit."""
        os.kill(self.pid(), what)
        self.process.wait()
        self.process = None

    def session(self, **options):
        return subprocess.Popen(["psql", "-qAt", "-v", "ON_ERROR_STOP=1", self.url], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options)

    def ask(self, sql):
        """Returns the rows as objects. Fails with the server's error message."""
        done = subprocess.run(["psql", "-qAt", "-v", "ON_ERROR_STOP=1", self.url, "-c", f"SELECT coalesce(json_agg(row_to_json(t)), '[]') FROM ({sql}) t"], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def do(self, sql):
        subprocess.run(["psql", "-q", "-v", "ON_ERROR_STOP=1", self.url, "-c", sql], check=True)

    def end(self):
        if self.process is not None:
            self.signal(signal.SIGQUIT)
        shutil.rmtree(self.directory)
