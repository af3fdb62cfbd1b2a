"""Which files tools/lint.sh checks."""

import subprocess

import pytest

from crema import REPOSITORY


def git(directory, *arguments):
    identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"]
    return subprocess.run(["git", *identity, *arguments], cwd=directory, check=True, capture_output=True, text=True).stdout


def commit(directory):
    git(directory, "add", "--all")
    git(directory, "commit", "--message", "change")


def write(file):
    file.write_text("".join(f"line {number} of {file.name}\n" for number in range(20)))


def new_files(directory, since="release"):
    return subprocess.run([REPOSITORY / "tools/lint/new_files.py", since], cwd=directory, capture_output=True, text=True)


@pytest.fixture
def checkout(tmp_path):
    git(tmp_path, "init")
    write(tmp_path / "old.py")
    (tmp_path / ".gitignore").write_text("ignored.py\n")
    commit(tmp_path)
    git(tmp_path, "tag", "release")
    return tmp_path


def test_committed_and_untracked_files_are_new_and_the_index_is_left_alone(checkout):
    write(checkout / "committed.py")
    commit(checkout)
    write(checkout / "untracked.py")
    write(checkout / "ignored.py")
    assert new_files(checkout).stdout.split() == ["committed.py", "untracked.py"]
    assert git(checkout, "status", "--short") == "?? untracked.py\n"


def test_an_old_file_stays_exempt_when_it_is_moved_and_then_rewritten(checkout):
    moved = (checkout / "old.py").rename(checkout / "moved.py")
    assert new_files(checkout).stdout == ""
    commit(checkout)
    moved.write_text("nothing of the original\n")
    write(checkout / "new.py")
    assert new_files(checkout).stdout == "new.py\n"


def test_a_checkout_without_the_commit_says_how_to_get_it(checkout):
    done = new_files(checkout, since="1" * 40)
    assert done.returncode == 1 and "git fetch --unshallow" in done.stderr
