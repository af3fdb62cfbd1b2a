"""openapi-generator: generated Go, Java and Python clients place, list and cancel orders."""

import json
import os
import re
import shutil

import pytest

from tools import HERE, TOOLS, run_tool

PROGRAMS = HERE / "generated"


@pytest.fixture(scope="module")
def shop(make_sample):
    return make_sample("cafeteria").node


def program_of(name):
    found = shutil.which(name)
    return found or pytest.skip(f"there is no {name} here")


def references(part):
    return re.findall(r'"#/components/(\w+)/([^"]+)"', json.dumps(part))


def document_of_an_earlier_release(node):
    """Keeps only /orders, to compile faster. Removes fields from an order and a page, as if the current release had added them."""
    document = node.get("/openapi.json").json()
    document["paths"] = {path: item for path, item in document["paths"].items() if path in ("/orders", "/orders/{id}")}
    all_parts, wanted = document["components"], references(document["paths"])
    document["components"] = {}
    for kind, name in wanted:  # the list grows during the loop
        if name not in document["components"].setdefault(kind, {}):
            document["components"][kind][name] = all_parts[kind][name]
            wanted += references(all_parts[kind][name])
    for schema, added in (("order", "productName"), ("ordersPage", "page")):
        described = document["components"]["schemas"][schema]
        del described["properties"][added]
        described["required"].remove(added)
    return document


def generate(node, directory, language, **options):
    java = program_of("java")
    file = directory / "openapi.json"
    file.write_text(json.dumps(document_of_an_earlier_release(node)))
    options = ",".join(f"{name}={value}" for name, value in options.items())
    run_tool(java, "-jar", TOOLS / "java" / "openapi-generator-cli.jar", "generate", "-i", file, "-g", language, "-o", directory / "made",
             "--additional-properties", options, "--global-property", "apis,models,supportingFiles,apiTests=false,modelTests=false,apiDocs=false,modelDocs=false")
    return directory / "made"


def go(node, directory):
    compiler = program_of("go")
    made = generate(node, directory, "go", packageName="crema")
    shop = directory / "shop"
    shop.mkdir()
    made.rename(shop / "crema")
    (shop / "crema" / "go.mod").unlink()
    (shop / "go.mod").write_text("module shop\n\ngo 1.19\n")
    shutil.copy(PROGRAMS / "main.go", shop)
    run_tool(compiler, "build", "-o", directory / "client", ".", cwd=shop, env={**os.environ, "GOFLAGS": "-mod=mod", "GOTOOLCHAIN": "local"})
    return [directory / "client"]


def java(node, directory):
    compiler = program_of("javac")
    made = generate(node, directory, "java", invokerPackage="crema", apiPackage="crema.api", modelPackage="crema.model", useSingleRequestParameter="true")
    classes = f"{directory}/classes:{TOOLS}/java/lib/*"
    run_tool(compiler, "-nowarn", "-proc:none", "-d", directory / "classes", "-cp", classes, PROGRAMS / "Main.java", *(made / "src" / "main").rglob("*.java"))
    return [program_of("java"), "-cp", classes, "Main"]


def python(node, directory):
    made = generate(node, directory, "python", packageName="crema")
    return ["env", f"PYTHONPATH={made}", TOOLS / "python" / "bin" / "python", PROGRAMS / "main.py"]


@pytest.mark.parametrize("made_in", [go, java, python])
def test_a_generated_client_orders_lists_and_cancels(shop, tmp_path, phone, made_in):
    client = made_in(shop, tmp_path)
    canceled = run_tool(*client, shop.base, phone).split()
    assert len(canceled) == 1
    order = shop.get(f"/orders/{canceled[0]}").json()
    assert order["phoneNumber"] == phone and order["amt"] == 2**31 and order["status"] == "OrderCanceled"
