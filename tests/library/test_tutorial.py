"""Follows docs/tutorial/ticket-sales.md against an installation (tests/support/terminal.py). The result is examples/tickets."""

import os
import re
import shutil
import subprocess

import pytest
import requests

import extract
from crema import BINARY, DEADLINE_S, REPOSITORY
from terminal import Terminal, agrees, steps

BLOCKS = extract.blocks((REPOSITORY / "docs" / "tutorial" / "ticket-sales.md").read_text(encoding="utf-8"))
EXAMPLE = REPOSITORY / "examples" / "tickets"


def files_in(directory):
    names = (path.relative_to(directory) for path in directory.rglob("*") if path.is_file())
    return {str(name): (directory / name).read_text() for name in names if name.parts[0] not in ("build", "data")}


def test_the_example_is_what_the_tutorial_ends_with(repository):
    for block in BLOCKS:
        if block.file:
            extract.write(block, repository)
    if os.environ.get("CREMA_WRITE_DOCS"):
        shutil.rmtree(EXAMPLE, ignore_errors=True)
        shutil.copytree(repository, EXAMPLE)
    assert files_in(EXAMPLE) == files_in(repository), "change the tutorial or the template; CREMA_WRITE_DOCS=1 writes the example"


def test_every_block_but_the_installation_is_written_or_typed():
    assert [block for block in BLOCKS if not block.file and block.language != "console"] == BLOCKS[:1]


@pytest.fixture(scope="module")
def followed(installed, tmp_path_factory):
    """The reader's terminal after the last step."""
    terminal = Terminal(tmp_path_factory.mktemp("reader"), {**installed[1], "CXXFLAGS": "-Wall -Wextra -Wpedantic -Werror"})
    try:
        for block in BLOCKS:
            if block.file:
                extract.write(block._replace(text=terminal.here(block.text)), terminal.directory)
            elif block.language == "console":
                for command, shown in steps(block.text):
                    terminal.type(command, shown)
        yield terminal
    finally:
        terminal.close()


def output_of(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=DEADLINE_S).stdout


@pytest.mark.builds
def test_the_build_needs_nothing_of_this_repository(followed):
    assert str(REPOSITORY) not in (followed.directory / "build/build.ninja").read_text()


@pytest.mark.builds
def test_the_program_speaks_of_itself(followed):
    program = followed.directory / "build/tickets"
    said = output_of(program, "--help")
    commands = re.findall(r"^  ([a-z]+)  ", said.partition("Examples:")[0], re.MULTILINE)
    assert {"serve", "verify", "backup", "restore", "trace"} <= set(commands) and "new" not in commands
    said += "".join(output_of(program, command, "--help") for command in commands) + output_of(program, "config", "explain")
    assert not re.findall(r".*(?:(?<![/\w])crema (?!data)[a-z]|cafeteria|hotel|breakfast|\{system\}).*", said)
    assert output_of(program, "srve") == "tickets: srve is not a command; did you mean: tickets serve\n"
    assert "Start one with: tickets serve" in output_of(program, "outbox", "--url", f"http://{followed.address}")


@pytest.mark.builds
def test_the_program_has_the_allocator_and_the_paced_sync(followed):
    program = followed.directory / "build/tickets"
    assert {"fdatasync", "malloc_conf"} <= set(output_of("nm", "--dynamic", "--defined-only", program).split())
    assert not re.findall(r" (?:malloc|free|_Znwm)@+GLIBC", output_of("nm", "--dynamic", "--undefined-only", program))


@pytest.mark.builds
def test_the_program_links_only_the_modules_that_it_names(followed):
    def parts_of(program):
        linked = output_of("ldd", program) + output_of("nm", "--demangle", program)
        return set(re.findall(r"libpq|libphonenumber|crema_kafka_|(?<=crema::)(?:%s)(?=::)" % "|".join(os.listdir(REPOSITORY / "modules")), linked))

    assert parts_of(followed.directory / "build/tickets") == {"payments"}
    assert parts_of(BINARY) == {"libpq", "libphonenumber", "crema_kafka_", "kafka", "kakaotalk", "notifications", "otlp", "phone_numbers", "postgresql"}


@pytest.mark.builds
def test_the_program_has_the_generic_pages_and_no_others(followed):
    followed.type("build/tickets serve", "")
    page = requests.get(f"http://{followed.address}/ui/console", timeout=DEADLINE_S).text
    assert 'data-program="tickets" data-system="tickets"' in page
    script = requests.get(f"http://{followed.address}" + re.search(r'src="(/ui/[^"]+\.js)"', page)[1], timeout=DEADLINE_S)
    assert script.status_code == 200 and '"barista"' not in script.text
    followed.type("kill $(cat data/lock)", "")


@pytest.mark.parametrize("shown, said, is_so", [
    ('{"a":1,…}', '{"a":1,"b":2}\n', True),
    ('{"a":1,…}', '{"a":2,"b":2}', False),
    ("a.c", "abc", False),
    ("…\nlast", "one\ntwo\nlast", True),
    ("…\nlast", "one\ntwo", False),
    ("a…b", "a\nb", False),
    ("", "something", False),
])
def test_agreement(shown, said, is_so):
    assert agrees(shown, said) == is_so


def test_a_diff_changes_whole_lines_that_are_there_once():
    assert extract.patched("a\nb\nab\n", " a\n+x\n@@\n-b\n+y\n") == "a\nx\ny\nab\n"
    for wrong in (" c\n+x\n", "+x\n", "b\n", "-a\n"):
        with pytest.raises(extract.PageError):
            extract.patched("a\nb\na\n", wrong)


def test_a_fence_that_cannot_be_read_is_an_error():
    with pytest.raises(extract.PageError):
        extract.blocks("```cpp title=x\nint a;\n```\n")
