"""The TypeScript types of the pages match the node's OpenAPI documents."""

import subprocess

from crema import BINARY, REPOSITORY


def test_the_types_are_those_of_the_documents(make_node):
    node = make_node({"faults.enabled": "true", "http.managementToken": "types"}, system="--all")
    cafe = make_node(system="cafe")
    pages = BINARY.parent / "checked_web"
    subprocess.run([REPOSITORY / "tools/check-pages.sh", pages, "check"], check=True, timeout=600)  # with the packages that types are made with
    done = subprocess.run(["node", "types.mjs", "--check", node.base, cafe.base], cwd=pages / "web", capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
