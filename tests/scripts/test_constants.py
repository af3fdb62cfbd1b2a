"""A message must not name a constant, because an operator would try to set it."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("actors", "app", "cluster", "config", "core", "http", "kernel", "modules", "recovery", "storage")
# Only a test or a drill can change a constant, and so cause these messages.
FOR_CHANGED_CONSTANTS = ("app/drill/deployment.cpp", "http/server.cpp", "storage/tables/format.cpp")


def test_no_message_names_a_constant():
    lines = [
        (str(file.relative_to(ROOT)), line)
        for folder in FOLDERS
        for file in (ROOT / folder).rglob("*.?pp")
        if "tests" not in file.parts[len(ROOT.parts) :]
        for line in file.read_text().splitlines()
    ]
    constants = {name for _, line in lines for name in re.findall(r'bind\.constant\(.*"([\w.]+)"\)', line)}
    assert "runtime.inFlightMax" in constants
    named = re.compile(r'"[^"]*(' + "|".join(map(re.escape, constants)) + r')\b[^"]*"')
    assert [
        (file, line.strip())
        for file, line in lines
        if named.search(line.partition("// ")[0]) and not re.search(r"bind\.(constant|also)\(", line) and file not in FOR_CHANGED_CONSTANTS
    ] == []
