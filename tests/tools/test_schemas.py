"""check-jsonschema: configuration files for third-party services match their schemas. Also checks that a release has notes."""

import subprocess

import pytest

from crema import REPOSITORY
from tools import TOOLS, run_tool

FILES = [("compose-spec", "docker-compose.yml"), *(("github-workflows", f".github/workflows/{name}.yml") for name in ("test", "release", "site"))]


def check(schema, file):
    run_tool(TOOLS / "python" / "bin" / "check-jsonschema", "--builtin-schema", f"vendor.{schema}", file)


@pytest.mark.parametrize("schema, file", FILES)
def test_the_file_follows_its_schema(schema, file):
    check(schema, REPOSITORY / file)


@pytest.mark.parametrize("schema", sorted({schema for schema, _ in FILES}))
def test_a_misspelt_file_is_rejected(schema, tmp_path):
    (tmp_path / "file.yml").write_text("jobz: {}\nservicez: {}\n")
    with pytest.raises(AssertionError):
        check(schema, tmp_path / "file.yml")


def test_a_version_has_the_notes_of_the_changelog():
    def notes(version):
        return subprocess.run([REPOSITORY / "tools" / "release-notes.sh", version], capture_output=True, text=True)

    assert "### Known limitations" in notes("0.1.0").stdout and "## [" not in notes("0.1.0").stdout
    assert notes("9.9.9").returncode == 1
