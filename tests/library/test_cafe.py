"""Builds a copy of examples/cafe against an installation, pages and tests included, runs its tests, and sells a coffee with it."""

import shutil

import pytest

from cafe import add_product, basket, open_shop, sell, won
from chromium import expect
from crema import REPOSITORY, assert_invariants_hold, drink_of
from fixtures import make_node  # noqa: F401
from installation import run
from page_fixtures import browser, visit  # noqa: F401

pytestmark = pytest.mark.builds


def test_the_cafe_needs_only_the_installed_package(installed, tmp_path, make_node, visit):
    project = shutil.copytree(REPOSITORY / "examples/cafe", tmp_path / "cafe", ignore=shutil.ignore_patterns("build", "data"))
    # By Crema_DIR, as the installation's bin/ has programs that stand for a missing Node.js.
    run("cmake", "-B", "build", "-G", "Ninja", f"-DCrema_DIR={installed[0]}/lib/cmake/Crema", "-DCMAKE_CXX_FLAGS_RELEASE=-O0",
        "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold", cwd=project)
    run("cmake", "--build", "build", cwd=project, timeout=1200)
    run("ctest", "--test-dir", "build", "--output-on-failure", "--no-tests=error", cwd=project)

    node = make_node(system="cafe", binary=project / "build/cafe")
    open_shop(node)
    order_id = sell(node, basket(add_product(node, "Flat white")))
    assert [receipt["amt"] for receipt in node.get(f"/orders/{order_id}").json()["receipts"]] == [won(1000)]
    drink_of(node, order_id)
    assert_invariants_hold(node)
    expect(visit(node, "barista").get_by_text("Flat white").first).to_be_visible()
