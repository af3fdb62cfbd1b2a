"""Tests the Debian package in a minimal Debian container, booted by systemd, without a network.

Each test starts with the package installed; the last one removes it. The tests run the commands in docs/how-to/.
tools/package.sh packages the built binary, unless CREMA_PACKAGE names an existing package.
"""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

import extract  # noqa: E402
from crema import DEADLINE_S, REPOSITORY, Node, is_privileged, wait_until  # noqa: E402
from terminal import agrees, steps  # noqa: E402

TOOLS = ("mmdebstrap", "systemd-nspawn", "nsenter", "dpkg-deb")
ORDER = """curl -sf localhost:8080/orders -H 'Content-Type: application/json' -d '{"phoneNumber":"01012345678","productName":"coffee","qty":2,"amt":1000}'"""
READS = ("curl ", "journalctl ", "systemctl status ")  # repeated until their output matches


class Machine:
    def __init__(self, root, package):
        """The package is in root's home directory. Prompts are answered with yes, and modified configuration files are kept."""
        self.root, self.home = root, root / "root"
        self.run("mmdebstrap", "--variant=minbase", "--include=systemd,systemd-sysv,curl", "--skip=cleanup/apt",
                 '--aptopt=Apt::Install-Recommends "false"', '--aptopt=Apt::Get::Assume-Yes "true"', "--dpkgopt=force-confold",
                 f"--customize-hook=copy-in {package} /root",
                 f"--customize-hook=chroot \"$1\" apt-get install --download-only /root/{package.name}", "bookworm", root)
        self.container = subprocess.Popen(["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--private-network", "--directory", root, "--boot"],
                                          stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        try:
            wait_until(self.has_booted, "the machine's start")
        except AssertionError:
            self.end()
            pytest.skip("systemd starts in no container here.")

    @staticmethod
    def run(*command):
        done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=300)
        assert done.returncode == 0, f"{command}: {done.stdout[-3000:]}{done.stderr[-3000:]}"
        return done.stdout.strip()

    def sh(self, script):
        """Runs the script in the container as root, in root's home directory."""
        init = subprocess.run(["pgrep", "-P", str(self.container.pid)], capture_output=True, text=True).stdout.split()
        assert init, "the machine has ended"
        return self.run("nsenter", "--target", init[0], "--all", "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive",
                        "HOME=/root", "LANG=C.UTF-8", "bash", "-c", f"cd\n{script}")

    def has_booted(self):
        try:
            return self.sh("systemctl is-system-running || true") in ("running", "degraded")
        except AssertionError:
            return False

    def type(self, command, shown):
        """Runs a documented command, and checks its output (tests/support/terminal.py)."""
        end = time.monotonic() + (DEADLINE_S if command.startswith(READS) else 0)
        while not agrees(shown, said := self.sh(command)):
            assert time.monotonic() < end, f"$ {command}\n{said}\nThe page shows:\n{shown}"

    def follow(self, blocks):
        """Writes the files of a page, and types its commands, in order."""
        for block in blocks:
            if block.file is not None:
                (self.root / block.file.lstrip("/")).write_text(block.text)
            elif block.language == "console":
                for command, shown in steps(block.text):
                    self.type(command, shown)

    def order(self):
        return wait_until(lambda: self.sh(f"{ORDER} || true"), "an order")

    def end(self):
        """Ends the container's init, and with it all its processes. Otherwise they would outlive systemd-nspawn, and write during
        cleanup."""
        if subprocess.run(["pkill", "-KILL", "-P", str(self.container.pid)]).returncode != 0:
            self.container.kill()
        self.container.wait(DEADLINE_S)


def blocks_of(page):
    found = extract.blocks((REPOSITORY / "docs" / "how-to" / page).read_text(encoding="utf-8"))
    assert all(block.file or block.language == "console" for block in found), "a block that nobody types"
    return found


@pytest.fixture(scope="module")
def package():
    if "CREMA_PACKAGE" in os.environ:
        return pathlib.Path(os.environ["CREMA_PACKAGE"])
    return pathlib.Path(subprocess.run([REPOSITORY / "tools" / "package.sh", "release"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip())


@pytest.fixture(scope="module")
def machine(package, tmp_path_factory):
    missing = [tool for tool in TOOLS if shutil.which(tool) is None]
    if missing or not is_privileged():
        pytest.skip(f"Machines are started by root; missing here: {', '.join(missing) or 'privileges'}.")
    directory = tmp_path_factory.mktemp("machine")
    shutil.copy(package, directory / "crema_this.deb")
    made = Machine(directory / "root", directory / "crema_this.deb")
    try:
        made.sh("apt-get install ./crema_this.deb")
        yield made
    finally:
        made.end()
        shutil.rmtree(directory)


@pytest.mark.skipif("CREMA_PACKAGE" in os.environ, reason="CREMA_PACKAGE was built before")
def test_the_same_sources_give_the_same_package(package):
    made = [package, *package.parent.glob("crema-dev_*.deb"), *package.parent.glob("crema-*-source.tar.gz")]
    before = [file.read_bytes() for file in made]
    subprocess.run([REPOSITORY / "tools" / "package.sh", "release"], stdout=subprocess.DEVNULL, check=True)
    assert len(made) >= 3 and [file.name for file, was in zip(made, before) if file.read_bytes() != was] == []


@pytest.mark.skipif("CREMA_PACKAGE" in os.environ, reason="CREMA_PACKAGE comes alone")
def test_what_it_is_made_of_is_listed(package):
    parts = {part["name"] for part in json.loads(package.with_suffix(".cdx.json").read_text())["components"]}
    assert parts >= {"libcaf-core0.17", "liblmdb0", "libboost1.81-dev", "raft", "preact"}
    assert not parts & {"catch2", "typescript"}  # build dependencies only


@pytest.mark.skipif("CREMA_PACKAGE" in os.environ, reason="CREMA_PACKAGE comes alone")
def test_the_development_package_depends_on_what_it_links(package, tmp_path):
    dev = package.with_name(package.name.replace("crema_", "crema-dev_"))
    depends = {entry.split()[0] for entry in Machine.run("dpkg-deb", "--field", dev, "Depends").split(", ")}
    Machine.run("dpkg-deb", "--extract", dev, tmp_path)
    linked = re.findall(r'"/.*/(lib.+)"', (tmp_path / "usr/lib/cmake/Crema/CremaLibraries.cmake").read_text())
    owners = {Machine.run("dpkg", "--search", f"*/{name}").split(":")[0] for name in linked}
    assert depends >= {"g++", "cmake", "ninja-build"} and "libcaf-core0.17" in owners
    for owner in owners:  # by package name, or by a name that the package provides
        assert depends & {owner, *re.split(r"[, ]+", Machine.run("dpkg-query", "--show", "--showformat=${Provides}", owner))}, owner
    assert not [name for name in depends if name.endswith("-dev") or name in ("crema", "systemd", "nodejs", "cargo")]
    assert (tmp_path / "usr/include/crema/serve.hpp").is_file() and (tmp_path / "usr/lib/crema/libcrema_testing.a").is_file()
    assert (tmp_path / "usr/share/crema/web/package-lock.json").is_file()


def test_the_licenses_are_included(package, tmp_path):
    Machine.run("dpkg-deb", "--extract", package, tmp_path)
    notices = dict(re.findall(r"^======== (\S+)[^\n]*\n(.*?)(?=^======== |\Z)", (tmp_path / "usr/share/doc/crema/copyright").read_text(), re.M | re.S))
    assert "Apache License" in notices["Crema"]
    for part in ("nlohmann-json3-dev", "libcli11-dev", "bytes", "preact"):
        assert "Copyright" in notices[part], part


def test_the_symbols_resolve_the_stack_trace_of_a_crash(package, tmp_path):
    for file in (package, package.with_name(package.stem.replace("crema_", "crema-dbgsym_") + ".ddeb")):
        Machine.run("dpkg-deb", "--extract", file, tmp_path)
    node = Node(tmp_path, binary=tmp_path / "usr/bin/crema", prefix=["prlimit", "--core=0"]).start()
    node.process.send_signal(signal.SIGABRT)
    node.wait_for_exit()
    trace = node.output.read_text()
    offsets = re.findall(r"crema\+(0x\w+)", trace)
    assert offsets and "crema::serve(" not in trace  # the program is stripped
    [symbols] = tmp_path.glob("usr/lib/debug/.build-id/*/*.debug")
    assert "crema::serve(" in Machine.run("addr2line", "-Cfip", "-e", symbols, *offsets)


@pytest.mark.parametrize("page", ["install.md", "back-up-and-restore.md"])
def test_what_operators_read_can_be_typed(machine, page):
    machine.order()
    machine.follow(blocks_of(page))
    machine.sh("apt-get purge crema; rm -rf /etc/crema; apt-get install ./crema_this.deb")


def test_an_installed_package_serves_orders(machine):
    assert '"status":"Ordered"' in machine.order()
    assert "serves cafeteria at http://127.0.0.1:8080" in machine.sh("systemctl show --property StatusText crema")
    assert machine.sh("systemctl --failed --no-legend") == ""


def test_a_killed_node_comes_back_with_its_orders(machine):
    machine.order()
    machine.sh("kill -9 $(systemctl show --property MainPID --value crema)")
    machine.order()
    assert machine.sh("curl -sf localhost:8080/orders/1")


def test_a_node_that_is_not_alive_is_restarted(machine):
    machine.sh("""mkdir -p /etc/systemd/system/crema.service.d
        printf '[Service]\nWatchdogSec=2\nEnvironment=CREMA_FAULTS__ENABLED=true CREMA_HTTP__MANAGEMENT_TOKEN=secret\n' >/etc/systemd/system/crema.service.d/test.conf
        systemctl daemon-reload; systemctl restart crema""")
    machine.order()
    before = machine.sh("systemctl show --property MainPID crema")
    machine.sh("CREMA_TOKEN=secret crema fault add node --kind zombie")
    wait_until(lambda: machine.sh("systemctl show --property MainPID crema") != before, "another process")
    machine.order()
    assert "Watchdog timeout" in machine.sh("journalctl --unit crema")
    machine.sh("rm -r /etc/systemd/system/crema.service.d; systemctl daemon-reload; systemctl restart crema")


def test_the_service_waits_for_the_network_and_is_restarted_after_any_number_of_failures(machine):
    shown = machine.sh("systemctl show --property Wants --property StartLimitIntervalUSec crema")
    assert "network-online.target" in shown and "StartLimitIntervalUSec=0" in shown


def test_the_service_may_do_what_it_must_and_little_else(machine):
    machine.order()
    assert "monday" in machine.sh("crema backup /var/backups/crema/monday && ls /var/backups/crema")
    machine.sh("systemctl reload crema")
    wait_until(lambda: "reloaded the credentials of the HTTP API" in machine.sh("journalctl --unit crema"), "the reload")
    exposure = re.search(r"exposure level for crema.service: ([\d.]+)", machine.sh("systemd-analyze security crema"))
    assert float(exposure[1]) < 1.5


def test_with_the_socket_no_client_is_refused_during_a_restart(machine):
    machine.sh("systemctl stop crema; systemctl enable --now crema.socket; systemctl start crema")
    machine.sh(f"""(for round in 1 2 3; do systemctl restart crema; done; touch /restarted) &
        until [ -e /restarted ]; do {ORDER} >/dev/null || exit 1; done; wait""")
    machine.sh("systemctl disable --now crema.socket; systemctl restart crema")
    machine.order()


def test_commands_are_explained_and_completed(machine, package):
    completed = "source /usr/share/bash-completion/completions/crema; COMP_WORDS=(crema {0} {1}); COMP_CWORD={2}; _crema crema '{1}' {0} 2>/dev/null; echo ${{COMPREPLY[@]}}"
    assert machine.sh(completed.format("context", "st", 2)) == "stop start"
    assert machine.sh(completed.format("serve", "--l", 2)) == "--listen"
    assert machine.sh(completed.format("serve", "ho", 2)) == "hotel"
    assert machine.sh(completed.format("--set", "invariants.p", 2)) == "invariants.pendingSeconds="
    manuals = subprocess.run(["dpkg-deb", "--contents", package], capture_output=True, text=True, check=True).stdout
    assert "/usr/share/man/man1/crema-serve.1.gz" in manuals


def test_an_upgrade_keeps_orders_and_changed_settings(machine, tmp_path):
    machine.order()
    machine.sh("echo '// mine' >>/etc/crema/crema.json")
    before = machine.sh("systemctl show --property MainPID crema")
    machine.run("dpkg-deb", "--raw-extract", machine.home / "crema_this.deb", tmp_path / "next")
    control = tmp_path / "next" / "DEBIAN" / "control"
    control.write_text(re.sub(r"Version: (.*)", r"Version: \1+next", control.read_text()))
    settings = tmp_path / "next" / "etc" / "crema" / "crema.json"
    settings.write_text(settings.read_text() + "// the next version's\n")
    machine.sh("mkdir old; mv crema_this.deb old")
    machine.run("dpkg-deb", "-Zgzip", "-z1", "--build", tmp_path / "next", machine.home / "crema_next.deb")

    forth, back = blocks_of("upgrade.md")
    machine.follow([forth])
    assert machine.sh("systemctl show --property MainPID crema") != before
    machine.order()
    assert machine.sh("curl -sf localhost:8080/orders/1")
    assert machine.sh("tail -n 1 /etc/crema/crema.json") == "// mine"

    machine.follow([back])
    assert "+next" not in machine.sh("dpkg-query --show crema")
    assert machine.sh("curl -s localhost:8080/orders/1 -o /dev/null -w '%{http_code}'") == "404"
    machine.sh("mv old/crema_this.deb .")


def test_removed_it_leaves_the_data_and_purged_only_backups(machine):
    machine.order()
    machine.sh("apt-get remove crema")
    assert machine.sh("ls /var/lib/crema /etc/crema")
    assert machine.sh("systemctl is-active crema || true") == "inactive"
    machine.sh("apt-get install ./crema_this.deb")
    assert wait_until(lambda: machine.sh("curl -sf localhost:8080/orders/1 || true"), "the order of before")
    machine.sh("apt-get purge crema")
    assert machine.sh("ls -d /var/lib/crema /etc/crema /etc/default/crema 2>/dev/null || true") == ""
    assert "monday" in machine.sh("ls /var/backups/crema")
