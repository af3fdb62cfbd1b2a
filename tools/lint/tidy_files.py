#!/usr/bin/python3
"""Runs clang-tidy on some sources and headers, tests included, and reports only what it finds in these files.

Usage: tools/lint/tidy_files.py BUILD_DIRECTORY FILE...

The directory is configured, but nothing is built. Parsing the common headers takes most of the time, so files that the build compiles
as one unit are checked together. A header, or a source that the build does not compile, gets the flags of the nearest compiled source.
A unit that has passed is checked again only if one of its inputs has changed; ~/.cache/crema/tidy has their digests.
"""

import collections
import concurrent.futures
import dataclasses
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PASSED = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "crema" / "tidy"
GCC_ONLY = re.compile(r" -Winvalid-pch| -include \S*cmake_pch\S*| -f[a-z-]+(=\S+)?| --param=\S+")
# The first check reports Catch's REQUIRE(a == b), and the second does not know that REQUIRE(optional) ends the test.
NOT_FOR_TESTS = "-bugprone-chained-comparison,-bugprone-unchecked-optional-access"


@dataclasses.dataclass(frozen=True)
class Unit:
    name: Path
    flags: tuple[str, ...]


def units_by_source(build: Path) -> dict[Path, Unit]:
    configured = subprocess.run(["cmake", "--preset", "release", "-B", build], cwd=SOURCE, capture_output=True, text=True)
    if configured.returncode != 0:
        sys.exit(configured.stdout + configured.stderr)
    units = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        file = Path(entry["file"])
        _compiler, *arguments = shlex.split(GCC_ONLY.sub("", entry["command"]))
        unit = Unit(file, tuple(arguments[: arguments.index("-o")]))
        sources = map(Path, re.findall(r'#include "(.+)"', file.read_text())) if file.parent.name == "Unity" else [file]
        units.update({source: unit for source in sources if not source.is_relative_to(build)})
    return units


def unit_of(file: Path, units: dict[Path, Unit], checked: list[Path]) -> Unit:
    if file in units:
        return units[file]
    nearest = max(units, key=lambda source: (len(os.path.commonpath([source, file])), source in checked, -len(source.parts)))
    if file.suffix in (".hpp", ".h"):
        return units[nearest]
    return Unit(file, units[nearest].flags)  # it may define the same names as its neighbors, such as main


def digest_of_inputs(unit: Unit, options: list[str], combined: Path) -> str:
    """The same in every checkout that has the same linter, options and included files."""
    version = subprocess.check_output(["clang-tidy", "--version"], text=True)
    digest = hashlib.sha256(repr((version, options, unit.flags)).replace(str(SOURCE), "").encode())
    # -MG lists a missing header instead of failing. clang-tidy then reports it.
    rule = subprocess.check_output(["c++", *unit.flags, "-M", "-MG", combined], text=True)
    _target, _combined, *included = shlex.split(rule.replace("\\\n", ""))
    for file in [SOURCE / ".clang-tidy", *map(Path, included)]:
        digest.update(hashlib.sha256(file.read_bytes() if file.exists() else b"").digest())
    return digest.hexdigest()


def check(unit: Unit, files: list[Path], combined: Path) -> bool:
    headers_first = sorted(files, key=lambda file: file.suffix == ".cpp")  # so that a header cannot rely on the includes of a source
    combined.write_text("".join(f'#include "{file}"\n' for file in headers_first))
    options = [
        f"--config-file={SOURCE / '.clang-tidy'}",
        "--header-filter=.*",
        "--line-filter=" + json.dumps([{"name": str(file)} for file in files]),
    ]
    if "tests" in files[0].relative_to(SOURCE).parts:
        options.append(f"--checks={NOT_FOR_TESTS}")
    passed = PASSED / digest_of_inputs(unit, options, combined)
    if passed.exists():
        return True
    # The compiler's warnings are the build's concern, except those that .clang-tidy names.
    done = subprocess.run(["clang-tidy", "--quiet", *options, combined, "--", *unit.flags, "-Wno-error"], capture_output=True, text=True)
    if done.returncode != 0:
        print(done.stdout or done.stderr, flush=True)
        return False
    PASSED.mkdir(parents=True, exist_ok=True)
    passed.touch()
    return True


def main(build: Path, files: list[Path]) -> None:
    units = units_by_source(build)
    groups = collections.defaultdict(list)
    for file in files:
        groups[unit_of(file, units, files)].append(file)
    # The static analyzer looks into included source files only if the unit has "UnifiedSource" in its name.
    combined = [build / f"UnifiedSource-{number}.cpp" for number in range(len(groups))]
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(check, groups, groups.values(), combined))
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve(), [Path(name).resolve() for name in sys.argv[2:]])
