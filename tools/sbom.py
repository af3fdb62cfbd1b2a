#!/usr/bin/python3
"""Prints the software bill of materials of a built crema, as a CycloneDX document.

    tools/sbom.py BUILD_DIRECTORY VERSION

It lists the Debian packages whose headers were compiled or whose libraries the program loads, and the crates and npm packages from the lock
files. SOURCE_DATE_EPOCH sets the timestamp.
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
    """The headers compiled into the program. Objects under tests/, bench/ and examples/ are excluded."""
    for entry in output_of("ninja", "-C", build, "-t", "deps").split("\n\n"):
        if not entry.startswith(("tests/", "bench/", "examples/")):
            yield from re.findall(r"^    (/usr/\S+)$", entry, re.MULTILINE)


def loaded_libraries(build):
    for path in re.findall(r"=> (/\S+)", output_of("ldd", f"{build}/crema")):
        yield os.path.realpath(path)


def debian_packages(build):
    files = sorted({os.path.normpath(path) for path in [*compiled_headers(build), *loaded_libraries(build)]})
    # /lib is a symlink to /usr/lib, and some packages list their files under the shorter path.
    files += [path.removeprefix("/usr") for path in files if path.startswith("/usr/lib/")]
    names = sorted({line.split(": ")[0] for line in output_of("dpkg", "-S", *files, check=False).splitlines() if not line.startswith("diversion")})
    for line in output_of("dpkg-query", "-W", "-f", "${Package} ${Version} ${Architecture}\n", *names).splitlines():
        name, version, architecture = line.split()
        yield component(name, version, "deb/debian", f"?arch={architecture}")


def crates():
    """The crates linked into the library, without build dependencies."""
    listed = output_of("cargo", "tree", "--workspace", "--locked", "--offline", "--manifest-path", ROOT / "core/base/rust/Cargo.toml", "--edges", "no-build,no-dev", "--prefix", "none")
    for name, version in sorted(set(re.findall(r"^(\S+) v(\S+)(?: \(\*\)| \(proc-macro\))*$", listed, re.MULTILINE))):
        yield component(name, version, "cargo")


def npm_packages():
    """The packages bundled into the pages. This excludes esbuild, the bundler."""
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
