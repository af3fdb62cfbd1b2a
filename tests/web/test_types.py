"""The pages are checked against the types of the nodes' OpenAPI documents, and their unit tests run."""

import subprocess

from crema import BINARY, REPOSITORY


def test_types_style_and_units(make_node):
    node = make_node({"faults.enabled": "true", "http.managementToken": "types"}, system="--all")
    cafe = make_node(system="cafe")
    pages = BINARY.parent / "checked_web"
    subprocess.run([REPOSITORY / "tools/check-pages.sh", pages], check=True)
    for script in (["types", "--", node.base, cafe.base], ["check"], ["test"]):
        subprocess.run(["npm", "run", "--silent", *script], cwd=pages / "web", check=True)
