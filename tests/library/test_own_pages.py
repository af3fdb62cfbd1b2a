"""Follows "Your own pages" of docs/how-to/add-web-pages.md against an installation, and then changes the pages as their author would."""

import os
import shutil
import subprocess

import pytest

import crema
import extract
from chromium import expect
from page_fixtures import browser, visit  # noqa: F401

pytestmark = pytest.mark.builds

BLOCKS = [block for block in extract.blocks((crema.REPOSITORY / "docs/how-to/add-web-pages.md").read_text(encoding="utf-8")) if block.file]
GIF = bytes.fromhex("47494638396101000100800000000000ffffff2c00000000010001000002024401003b")  # one pixel


class Project:
    def __init__(self, directory):
        self.directory = directory
        self.program = directory / "build/tickets"

    def cmake(self, *arguments, fails=False):
        done = subprocess.run(["cmake", *arguments], cwd=self.directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=280)
        assert (done.returncode != 0) == fails, done.stdout
        return done.stdout

    def build(self, fails=False):
        return self.cmake("--build", "build", "--target", "tickets", fails=fails)

    def built(self):
        self.build()
        return self.program.read_bytes()

    def append(self, name, text):
        file = self.directory / name
        file.parent.mkdir(exist_ok=True)
        with file.open("a", encoding="utf-8") as out:
            out.write(text + "\n")
        return file


@pytest.fixture(scope="module")
def configured(installed, tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("author") / "my work/tickets")
    assert crema.run("new", project.directory).returncode == 0
    for block in BLOCKS:
        extract.write(block, project.directory)
    # By Crema_DIR, as the installation's bin/ has programs that stand for a missing Node.js.
    project.cmake("-B", "build", "-G", "Ninja", f"-DCrema_DIR={installed[0]}/lib/cmake/Crema", "-DCMAKE_CXX_FLAGS_RELEASE=-O0",
                  "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache", "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold")
    return project


@pytest.fixture
def project(configured):
    """With the pages as the document has them."""
    shutil.rmtree(configured.directory / "pages")
    for block in BLOCKS:
        if block.file.startswith("pages/"):
            extract.write(block, configured.directory)
    return configured


@pytest.fixture
def serve(project, tmp_path):
    nodes = []

    def start():
        project.build()
        nodes.append(crema.Node(tmp_path, system="tickets", binary=project.program).start())
        return nodes[-1]

    yield start
    for node in nodes:
        node.kill9()


def test_the_page_is_added_to_the_console(project, serve, visit):
    page = visit(serve(), "console/events")
    expect(page.get_by_role("heading", name="Events", level=1)).to_be_visible()
    page.get_by_role("link", name="Orders", exact=True).click()
    page.get_by_role("button", name="Place an order").click()
    expect(page.get_by_text("For Ann")).to_be_visible()
    assert str(crema.REPOSITORY) not in (project.directory / "build/build.ninja").read_text()


def test_pictures_load_below_any_path_and_packages_share_the_kits_preact(project, serve, visit):
    (project.directory / "pages/새 표.gif").write_bytes(GIF)
    project.append("node_modules/label.mjs", 'import { useState } from "preact/hooks"; export const useLabel = () => useState("Ticket")[0];')
    project.append("node_modules/preact/hooks.js", 'export const useState = () => ["another Preact"];')
    project.append("pages/orders.css", '.ticket { background-image: url("./새 표.gif"); }')
    (project.directory / "pages/orders.tsx").write_text("""
        import { useLabel } from "label.mjs";
        import picture from "./새 표.gif";
        import "./orders.css";
        export default () => <img class="ticket" alt={useLabel()} src={picture} />;""", encoding="utf-8")
    page = visit(serve(), "orders/7/details")
    picture = page.get_by_role("img", name="Ticket")
    expect(picture).to_have_js_property("naturalWidth", 1)
    url = picture.get_attribute("src")
    expect(picture).to_have_css("background-image", f'url("{url}")')
    assert page.request.get(url).headers["content-type"] == "image/gif"


def test_each_change_of_a_file_reaches_the_program(project):
    project.append("pages/pages.ts", 'import "../shared/note"; import(`./notes/${location.hash}.ts`);')
    project.append("pages/notes/first.ts", 'console.log("note-first");')
    project.append("shared/note.ts", 'console.log("note-shared");')
    assert b"note-first" in project.built()
    assert "no work to do" in project.build()

    project.append("pages/orders.tsx", 'console.log("note-edited");')
    assert b"note-edited" in project.built()
    project.append("shared/note.ts", 'console.log("note-outside");')
    assert b"note-outside" in project.built()
    added = project.append("pages/notes/second.ts", 'console.log("note-added");')
    os.utime(added, (1, 1))  # as if it were moved here
    assert b"note-added" in project.built()
    added.unlink()
    assert b"note-added" not in project.built()


def test_a_changed_kit_reaches_the_program_even_with_older_files(project, installed):
    project.build()
    icon = installed[0] / "share/crema/web/icon.svg"  # its name has no hash, so only its bytes change
    icon.write_text(icon.read_text() + "<!-- note-upgraded -->")
    os.utime(icon, (1, 1))
    project.cmake("-B", "build")
    assert b"note-upgraded" in project.built()


def test_a_mistake_fails_the_build_and_names_the_file(project):
    (project.directory / "pages/orders.tsx").unlink()
    assert "pages/pages.ts:3:" in project.build(fails=True)
    (project.directory / "pages/pages.ts").write_text("export const page = [];")
    assert 'pages/pages.ts" for import "pages"' in project.build(fails=True)
    (project.directory / "pages/pages.ts").unlink()
    assert "has no pages.ts" in " ".join(project.cmake("-B", "build", fails=True).split())
