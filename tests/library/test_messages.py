"""The engine is part of other people's programs, so a message that suggests a command must not say `crema`."""

import re

from crema import REPOSITORY

ENGINE = ("actors", "app/cli", "app/commands", "app/outbound", "app/serve", "cluster", "config", "core", "http", "recovery", "storage")
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"""//[^\n]*|R"\((?s:.*?)\)"|'(?:[^'\\\n]|\\.)'|(?P<text>{LITERAL}(?:\s*{LITERAL})*)""")
COMMAND = re.compile(r"(?<![/\w.-])crema(: | (serve|verify|backup|restore|trace|context|cluster|config|outbox|locks|invariants|events|deadletters|fault|key|token|certs|supervisors|health|calls|schedules|senders)\b)")
NAMED = re.compile(r"(with_program_name|footer)\(\s*$")  # the command line fills in its footers


def unnamed_in(source):
    return [token for token in TOKEN.finditer(source)
            if token["text"] and COMMAND.search(re.sub(r'"\s+"', "", token["text"])) and not NAMED.search(source[max(0, token.start() - 80):token.start()])]


def test_messages_use_the_name_of_the_program():
    files = [file for folder in ENGINE for file in (REPOSITORY / folder).rglob("*.[ch]pp")]
    assert len(files) > 100
    files.remove(REPOSITORY / "core/reports/condition.cpp")  # its table of remedies is wrapped where it is read
    found = [f"{file.relative_to(REPOSITORY)}: {token[0]}" for file in files for token in unnamed_in(file.read_text(encoding="utf-8"))]
    assert found == [], "wrap these in with_program_name()"


def test_such_a_message_would_be_found():
    assert unnamed_in('fail("run: crema "\n  "verify");')
    assert not unnamed_in('fail(with_program_name("run: crema verify"));  // "crema verify"')
