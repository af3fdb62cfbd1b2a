#!/usr/bin/python3
"""Prints what a built crema is made of, as a CycloneDX document: a software bill of materials.

    tools/sbom.py BUILD_DIRECTORY VERSION

Debian's packages are those whose headers were compiled and whose libraries the program loads. Crates and npm packages are those of the
lock files. SOURCE_DATE_EPOCH is its time.
"""

import datetime
import json
import os
import pathlib
import re
import subprocess
import sys
import urllib.parse

ROOT = pathlib.Path(__file__).resolve().parent.parent


def output_of(*command, check=True):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=check).stdout


def compiled_headers(build):
    """Of the program: the tests' objects are below tests/ and bench/."""
    for entry in output_of("ninja", "-C", build, "-t", "deps").split("\n\n"):
        if not entry.startswith(("tests/", "bench/")):
            yield from re.findall(r"^    (/usr/\S+)$", entry, re.MULTILINE)


def loaded_libraries(build):
    for path in re.findall(r"=> (/\S+)", output_of("ldd", f"{build}/crema")):
        yield os.path.realpath(path)


def debian_packages(build):
    files = sorted({os.path.normpath(path) for path in [*compiled_headers(build), *loaded_libraries(build)]})
    # Some files belong to no package's list under this name, because /lib is a link to /usr/lib: then it has the shorter one.
    files += [path.removeprefix("/usr") for path in files if path.startswith("/usr/lib/")]
    names = sorted({line.split(": ")[0] for line in output_of("dpkg", "-S", *files, check=False).splitlines() if not line.startswith("diversion")})
    for line in output_of("dpkg-query", "-W", "-f", "${Package} ${Version} ${Architecture}\n", *names).splitlines():
        name, version, architecture = line.split()
        yield component(name, version, "deb/debian", f"?arch={architecture}")


def crates():
    """Those that are part of the library; others only help to build it."""
    listed = output_of("cargo", "tree", "--locked", "--offline", "--manifest-path", ROOT / "base/rust/Cargo.toml", "--edges", "no-build,no-dev", "--prefix", "none")
    for name, version in sorted(set(re.findall(r"^(\S+) v(\S+)(?: \(\*\)| \(proc-macro\))*$", listed, re.MULTILINE))):
        yield component(name, version, "cargo")


def npm_packages():
    """Those whose code is in the pages: not esbuild, which makes them."""
    for path, package in json.loads((ROOT / "web/package-lock.json").read_text())["packages"].items():
        if path and not package.get("dev") and "esbuild" not in path:
            yield component(path.rpartition("node_modules/")[2], package["version"], "npm")


def component(name, version, registry, qualifiers=""):
    purl = f"pkg:{registry}/{urllib.parse.quote(name, safe='/')}@{urllib.parse.quote(version, safe=':')}{qualifiers}"
    return {"type": "library", "bom-ref": purl, "name": name, "version": version, "purl": purl}


def main(build, version):
    time = datetime.datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), datetime.timezone.utc)
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {
            "timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ"),
            "component": {"type": "application", "name": "crema", "version": version, "licenses": [{"license": {"id": "Apache-2.0"}}]},
        },
        "components": [*debian_packages(build), *crates(), *npm_packages()],
    }
    print(json.dumps(document, indent=1))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
