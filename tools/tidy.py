#!/usr/bin/python3
"""Runs clang-tidy on the translation units of a build directory. `ninja check` calls it.

    tools/tidy.py build/release               all units
    tools/tidy.py build/release storage http  those whose names match

A unit contains all files of a library, so their common headers are parsed once. Tests are left out: Catch's macros trip half of the checks.
"""

import argparse
import json
import os
import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[1]
GCC_ONLY = re.compile(r" -Winvalid-pch| -include \S*cmake_pch\S*| -f[a-z-]+(=\S+)?| --param=\S+")


def checked_file(file, build):
    """Returns the file to check for a compiled one, or None."""
    is_generated = file.is_relative_to(build)
    if any(part == "tests" or part.endswith("_tests.dir") for part in file.relative_to(build if is_generated else SOURCE).parts):
        return None
    if file.parent.name != "Unity":
        return None if is_generated else file
    # The static analyzer looks into included source files only if the unit has "UnifiedSource" in its name.
    unit = build / "tidy" / f"{file.parents[1].stem}-{file.stem}-UnifiedSource.cpp"
    includes = [line for line in file.read_text().splitlines() if line.startswith("#include") and f'"{build}/' not in line]  # none that is generated
    unit.write_text("".join(f"{line}  // NOLINT(bugprone-suspicious-include)\n" for line in includes))
    return unit


def main(build, names):
    (build / "tidy").mkdir(exist_ok=True)
    commands = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if file := checked_file(pathlib.Path(entry["file"]), build):
            commands.append({**entry, "file": str(file), "command": GCC_ONLY.sub("", entry["command"]).replace(entry["file"], str(file))})
    (build / "tidy" / "compile_commands.json").write_text(json.dumps(commands))
    os.execvp("run-clang-tidy", ["run-clang-tidy", "-quiet", "-p", build / "tidy", *names])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("names", nargs="*", metavar="NAME")
    arguments = parser.parse_args()
    main(arguments.build.resolve(), arguments.names)
