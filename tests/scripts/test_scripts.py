"""The scripts that run between a clone and the first order, tested against fake distributions."""

import fcntl
import os
import re
import shutil
import subprocess
import sys

import pytest

from crema import REPOSITORY

TOOLS = REPOSITORY / "tools"


class Machine:
    """Stub commands that take precedence over the real ones."""

    def __init__(self, directory):
        self.directory = directory
        directory.mkdir()

    def has(self, name, script):
        command = self.directory / name
        command.write_text(f"#!/bin/bash\n{script}\n")
        command.chmod(0o755)

    def run(self, script, *arguments, path="/usr/bin:/bin", **environment):
        return subprocess.run([TOOLS / script, *arguments], capture_output=True, text=True, timeout=60,
                              env={**os.environ, "PATH": f"{self.directory}:{path}", "CREMA_UNPACKED_HEADERS": self.directory / "headers", **environment})


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path / "bin")


def distribution(machine, packages, installed=()):
    """A fake package manager that reports the packages it installs."""
    machine.has("dpkg-query", "\n".join(f"echo '{name} installed'" for name in installed) or ":")
    machine.has("apt-cache", f"[[ ' {' '.join(packages)} ' == *\" $2 \"* ]] && echo '  Candidate: 1.0' || echo '  Candidate: (none)'")
    machine.has("apt-get", f"[[ \" $* \" == *' install '* ]] && echo \"$@\" >>{machine.directory}/installed; exit 0")
    machine.has("dpkg-deb", "mkdir -p usr/include/phonenumbers")
    machine.has("sudo", 'exec "$@"')


def installed(machine):
    return (machine.directory / "installed").read_text().split()


@pytest.mark.parametrize("there, chosen, other", [
    ("libboost-url-dev", "libboost-url-dev", "libboost-url1.81-dev"),
    ("libboost-url1.81-dev", "libboost-url1.81-dev", "libboost-url-dev"),
])
def test_of_two_names_the_one_that_the_distribution_has_is_installed(machine, there, chosen, other):
    distribution(machine, ["g++", there])
    done = machine.run("install-deps.sh")
    assert done.returncode == 0, done.stderr
    assert chosen in installed(machine) and other not in installed(machine) and "g++" in installed(machine)
    assert "This distribution has no cmake." in done.stderr  # warns, and continues with the other packages


def test_who_has_one_of_two_gets_no_other(machine):
    distribution(machine, ["libboost-url-dev", "g++"], installed=["libboost-url1.81-dev:amd64"])
    assert machine.run("install-deps.sh").returncode == 0
    assert "libboost-url-dev" not in installed(machine)


def test_the_default_tests_install_no_server_or_browser(machine):
    distribution(machine, ["python3-pytest", "nginx", "postgresql", "chromium-headless-shell"])
    assert machine.run("install-deps.sh", "test").returncode == 0
    assert {"python3-pytest", "nginx", "postgresql", "chromium-headless-shell"} & set(installed(machine)) == {"python3-pytest"}


@pytest.mark.parametrize("apt_exit_code", [0, 1])
def test_a_new_server_is_neither_started_nor_enabled(machine, tmp_path, apt_exit_code):
    policy, calls = tmp_path / "policy-rc.d", tmp_path / "calls"
    distribution(machine, ["nginx", "postgresql"])
    machine.has("apt-get", f"[[ $* == *' install '* ]] || exit 0; {policy}; echo policy $? >{calls}; exit {apt_exit_code}")
    machine.has("dpkg-query", f"""[[ $1 == -L ]] && printf '%s\\n' /etc/init.d/$2 /lib/systemd/system/$2.service && exit
        echo postgresql installed; [[ ! -e {calls} ]] || echo nginx installed""")
    for command in ("systemctl", "update-rc.d"):
        machine.has(command, f'[[ $2 == stop ]] || echo "$@" >>{calls}')
    assert machine.run("install-deps.sh", "all", CREMA_POLICY_RC=policy).returncode == apt_exit_code
    assert calls.read_text().splitlines() == ["policy 101", "nginx disable", "--quiet disable nginx.service"]
    assert not policy.exists()


def test_who_is_not_root_is_told_what_root_has_to_install(machine):
    distribution(machine, ["libboost-url-dev", "g++"])
    machine.has("id", "echo 1000")
    (machine.directory / "sudo").unlink()
    for name in ("bash", "dirname", "sed", "grep"):
        (machine.directory / name).symlink_to(shutil.which(name))
    done = machine.run("install-deps.sh", path="")
    assert done.returncode == 1
    assert done.stderr.splitlines()[-1] == "Packages are missing, and only root can install them: apt-get install g++ libboost-url-dev"


def test_without_apt_it_says_what_to_do_instead(machine):
    for name in ("bash", "dirname", "cat"):
        (machine.directory / name).symlink_to(shutil.which(name))
    done = machine.run("install-deps.sh", path="")
    assert done.returncode == 1 and done.stderr.startswith("This machine has no apt-get.") and "docker compose up" in done.stderr
    assert machine.run("install-deps.sh", path="", CREMA_INSTALL="no").returncode == 0


def test_what_takes_long_says_how_far_it_is():
    """The command exits only after the test has read its progress report."""
    with subprocess.Popen([TOOLS / "with-progress.sh", "Building", "bash", "-c", "echo '[5/10] some.cpp'; read"], text=True,
                          stdin=subprocess.PIPE, stderr=subprocess.PIPE, env={**os.environ, "CREMA_PROGRESS_S": "0.1"}) as process:
        said = next(line for line in process.stderr if "steps" in line)
        process.stdin.close()
    assert said.startswith("Building: ") and said.endswith(" 5 of 10 steps\n")
    assert process.returncode != 0  # the exit code of `read` at EOF


def test_what_fails_shows_its_output(machine):
    done = machine.run("with-progress.sh", "Building", "bash", "-c", "echo '[1/2] some.cpp'; echo 'error: no such header'; exit 3")
    assert (done.returncode, done.stderr) == (3, "error: no such header\n")


def test_an_old_rust_is_not_taken(machine):
    machine.has("cargo", "echo 'cargo 1.60.0 (abc 2022-04-07)'")
    machine.has("rustc", ":")
    assert str(machine.directory) not in machine.run("find-rust.sh").stdout


def test_a_checkout_that_was_moved_is_built_anew(machine, tmp_path):
    moved = tmp_path / "a moved checkout"
    shutil.copytree(TOOLS, moved / "tools")
    (moved / "build" / "release").mkdir(parents=True)
    cache, object_file = moved / "build" / "release" / "CMakeCache.txt", moved / "build" / "release" / "main.o"
    machine.has("cmake", ":")
    machine.has("ninja", "echo 'ninja: no work to do'")

    def build(home):
        cache.parent.mkdir(exist_ok=True)
        cache.write_text(f"CMAKE_HOME_DIRECTORY:INTERNAL={home}\n")
        object_file.touch()
        done = subprocess.run([moved / "tools" / "build.sh", "release"], capture_output=True, text=True, env={**os.environ, "PATH": f"{machine.directory}:/usr/bin:/bin"})
        assert done.returncode == 0, done.stderr
        return object_file.exists()

    assert not build(tmp_path / "where it was")
    assert build(moved)


def test_a_build_waits_for_another_one_of_its_checkout(machine, tmp_path):
    shutil.copytree(TOOLS, tmp_path / "tools")
    (tmp_path / "build").mkdir()
    machine.has("cmake", f"touch {tmp_path}/configured")
    machine.has("ninja", "echo 'ninja: no work to do'")
    with open(tmp_path / "build/release.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        build = subprocess.Popen([tmp_path / "tools/build.sh", "release"], text=True, stderr=subprocess.PIPE,
                                 env={**os.environ, "PATH": f"{machine.directory}:/usr/bin:/bin", "CREMA_PROGRESS_S": "0.1"})
        assert build.stderr.readline().startswith("Waiting for another build") and not (tmp_path / "configured").exists()
    build.communicate(timeout=60)
    assert build.returncode == 0 and (tmp_path / "configured").exists()


@pytest.mark.parametrize("boost, is_unpacked", [("libboost-url-dev", False), ("libboost-url1.81-dev", True)])
def test_libphonenumber_is_only_unpacked_where_it_would_remove_the_builds_boost(machine, boost, is_unpacked):
    distribution(machine, [boost, "libphonenumber-dev"])
    done = machine.run("install-deps.sh")
    assert done.returncode == 0, done.stderr
    assert (machine.directory / "headers" / "phonenumbers").exists() == is_unpacked
    assert ("libphonenumber-dev" in installed(machine)) != is_unpacked


@pytest.mark.parametrize("script, example", [("run.sh", "./run.sh --cluster 3"), ("test.sh", "./test.sh --all")])
def test_help_needs_no_build(tmp_path, script, example):
    done = subprocess.run([shutil.copy(REPOSITORY / script, tmp_path), "--help"], capture_output=True, text=True)
    assert done.returncode == 0 and example in done.stdout


def test_the_tests_say_what_runs_and_what_is_left(tmp_path):
    """The last inner test ends only after this test has read its progress report."""
    os.mkfifo(tmp_path / "go-on")
    (tmp_path / "inner").mkdir()
    (tmp_path / "inner" / "CTestTestfile.cmake").write_text('add_test(inner bash -c "echo why; exit 1")\n')
    (tmp_path / "CTestTestfile.cmake").write_text(
        "add_test(good true)\nadd_test(bad ctest --test-dir inner --output-on-failure)\nadd_test(slow cat go-on)\n")
    with subprocess.Popen([REPOSITORY / "tests" / "progress.py", "ctest", "--output-on-failure", "--timeout", "30"], cwd=tmp_path, text=True,
                          stdout=subprocess.PIPE, env={**os.environ, "CREMA_PROGRESS_S": "0.1"}) as process:
        said = []
        while "Now: slow" not in "".join(said[-1:]):
            said.append(next(process.stdout))
        (tmp_path / "go-on").write_text("")
        summary = process.stdout.read()
    assert "1 of 3 tests are left, 1 failed. Now: slow (0:" in said[-1]
    assert "why\n" in said and not any("Passed" in line for line in said)
    assert "1 tests failed out of 3" in summary and process.returncode != 0


def test_a_soak_resumes_and_repeats_no_test(tmp_path):
    """The last test kills the first run, as a power cut would."""
    if subprocess.run(["git", "-C", REPOSITORY, "rev-parse"], capture_output=True).returncode != 0:
        pytest.skip("only a Git checkout can tell that its sources have not changed")
    (tmp_path / "last.sh").write_text("""[ -e killed ] && exit
until grep -qs bad:one soak.json; do sleep 0.05; done
touch killed
kill -9 0
""")
    (tmp_path / "CTestTestfile.cmake").write_text(
        'add_test(good:one sh -c "echo good >>ran")\nadd_test(bad:one sh -c "echo bad >>ran; exit 1")\nadd_test(good:last sh last.sh)\n')

    def soak():
        return subprocess.run([sys.executable, "-B", REPOSITORY / "tests" / "soak.py", tmp_path], capture_output=True, text=True, start_new_session=True)

    assert soak().returncode == -9
    resumed = soak()
    assert resumed.returncode == 1 and "Resuming: 1 of 3 tests are left." in resumed.stdout
    assert re.search(r"^bad +1 +\S+ +1 failed\ngood +2 +\S+ +passed$", resumed.stdout, re.MULTILINE) and "Failed: bad:one" in resumed.stdout
    assert (tmp_path / "ran").read_text().split() == ["good", "bad"]
    assert "Resuming" not in soak().stdout and len((tmp_path / "ran").read_text().split()) == 4


def test_what_is_left_out_is_named(tmp_path, monkeypatch):
    monkeypatch.delenv("CREMA_SKIP_NIGHTLY", raising=False)
    shutil.copy(REPOSITORY / "conftest.py", tmp_path)
    (tmp_path / "test_disk.py").write_text("import pytest\ndef test_full(): pytest.skip('needs root')\n")
    done = subprocess.run([sys.executable, "-m", "pytest", "-q"], cwd=tmp_path, capture_output=True, text=True)
    assert "Left out: test_disk.py::test_full (needs root)" in done.stdout.splitlines()
