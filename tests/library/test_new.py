"""`crema new`. The tutorial's first step checks that the new repository builds, passes its tests and serves."""

import stat

import pytest

import crema


def test_it_writes_a_repository_with_the_name_of_the_directory(tmp_path):
    done = crema.run("new", "shops/book_club/", cwd=tmp_path, umask=0o022)
    assert done.returncode == 0 and "build/book_club serve" in done.stdout
    repository = tmp_path / "shops/book_club"
    files = [path for path in repository.rglob("*") if path.is_file()]
    assert {"CMakeLists.txt", "Dockerfile", "README.md", ".gitignore", "tests.cpp"} <= {file.name for file in files}
    assert 'system_builder s("book_club")' in (repository / "src/system.cpp").read_text()
    assert not [file for file in files if "@name@" in file.read_text() or "@version@" in file.read_text()]
    assert {stat.S_IMODE(file.stat().st_mode) for file in files} == {0o644}


def test_it_fills_a_directory_that_has_only_git(tmp_path):
    (tmp_path / "tickets/.git").mkdir(parents=True)
    assert crema.run("new", ".", cwd=tmp_path / "tickets").returncode == 0
    assert "project(tickets " in (tmp_path / "tickets/CMakeLists.txt").read_text()


@pytest.mark.parametrize("name, why", [
    *((name, "lower-case letters, digits and underscores") for name in ("Tickets", "my-shop", "2go", "a b", "표", "a" * 33)),
    *((name, "is reserved") for name in ("test", "all", "crema")),
])
def test_a_bad_name_is_rejected(tmp_path, name, why):
    done = crema.run("new", name, cwd=tmp_path)
    assert done.returncode == 1 and f"'{name}'" in done.stderr and why in done.stderr
    assert not list(tmp_path.iterdir())


def test_the_longest_name_is_accepted(tmp_path):
    assert crema.run("new", "a" * 32, cwd=tmp_path).returncode == 0


def test_nothing_is_overwritten(tmp_path):
    (tmp_path / "full").mkdir()
    (tmp_path / "full/README.md").write_text("mine")
    (tmp_path / "file").write_text("mine")
    for name, why in (("full", "is not empty"), ("file", "is a file")):
        done = crema.run("new", name, cwd=tmp_path)
        assert done.returncode == 1 and why in done.stderr
    assert [path.read_text() for path in tmp_path.rglob("*") if path.is_file()] == ["mine", "mine"]
