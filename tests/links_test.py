#!/usr/bin/python3
"""Every link in a page resolves, and every path in a page or a comment exists.

Checked: links to files and headings in Markdown, paths in backticks (`storage/kv/log/`, `actors/shard.*`), and paths in C++ comments.
A comment may name a page by the end of its path (`formats/tables.md`), or an ADR by its number (`ADR 69`).
ADRs and the changelog are historical, so only their links are checked. README.ko.md must have the same commands, code and links as
README.md. The canaries at the end prove that this test can fail.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent
LINK = re.compile(r"\]\(([^)\s]+)\)")
BACKTICKS = re.compile(r"`([\w.*<>-]+/[\w./*<>-]*)`")
COMMENT = re.compile(r"//(.*)$", re.MULTILINE)
PATH = re.compile(r"(?<![\w/.:-])(\w+/[\w/-]+(?:\.\w+|\.\*)?)")
FENCE = re.compile(r"^```.*?^```$", re.MULTILINE | re.DOTALL)
MADE = re.compile(r"^```\w+ file=(\S+)$", re.MULTILINE)
HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
PAGE = re.compile(r"(?<![\w/.-])([\w/-]+\.md)\b(?:#([\w-]+))?")
ADR = re.compile(r"\bADR (\d+)")
HISTORY = ("docs/internals/adr/", "CHANGELOG.md")


def anchor_of(heading):
    """The anchor that GitHub generates for a heading."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")


def broken_links(root, page, text):
    for target in LINK.findall(FENCE.sub("", text)):
        if re.match(r"[a-z]+:", target):
            continue
        path, _, anchor = target.partition("#")
        file = (page.parent / path).resolve() if path else page
        if not file.exists():
            yield f"the link {target} leads nowhere"
        elif anchor and anchor not in map(anchor_of, HEADING.findall(FENCE.sub("", file.read_text(encoding="utf-8")))):
            yield f"the link {target} names a heading that is not there"


def is_there(folder, path):
    wanted = re.sub(r"<\w+>|\b[A-Z]{2,}\b", "*", path)
    if wanted.endswith("/"):
        return any(found.is_dir() for found in folder.glob(wanted.rstrip("/")))
    # A prefix matches too: docs/internals/adr/0069, or http/message/problem, which is a pair of files.
    return any(folder.glob(wanted)) or any(folder.glob(wanted + "[-.]*"))


def missing_paths(root, page, text, pattern):
    folders = {entry.name for entry in root.iterdir() if entry.is_dir() and entry.name not in ("build", "data")}  # run.sh makes these
    written_by_the_reader = MADE.findall(text)
    for path in pattern.findall(FENCE.sub("", text)):
        if path.split("/")[0] in folders and path not in written_by_the_reader and not any(is_there(f, path) for f in (root, page.parent)):
            yield f"{path} is not there"


def missing_pages(root, comments):
    for path, anchor in PAGE.findall(comments):
        pages = [file for file in (root / path, *(root / "docs").rglob(path)) if file.exists()]
        if not pages and not path.startswith("docs/"):  # missing_paths() reports a full path
            yield f"{path} is not there"
        elif pages and anchor and not any(anchor in map(anchor_of, HEADING.findall(page.read_text(encoding="utf-8"))) for page in pages):
            yield f"{path} has no heading {anchor}"
    for number in ADR.findall(comments):
        if not any(root.glob(f"docs/internals/adr/{int(number):04}-*.md")):
            yield f"ADR {number} is not there"


def faults(root, names):
    found = []
    for name in names:
        page = root / name
        text = page.read_text(encoding="utf-8")
        if name.endswith(".md"):
            why = list(broken_links(root, page, text))
            if not name.startswith(HISTORY):
                why += missing_paths(root, page, text, BACKTICKS)
        else:
            comments = "\n".join(COMMENT.findall(text))
            why = [*missing_paths(root, page, comments, PATH), *missing_pages(root, comments)]
        found += [f"{name}: {w}" for w in why]
    return found


def untranslated(text):
    """The language-independent parts of a page: its code and link targets."""
    return FENCE.findall(text), sorted(target for target in LINK.findall(FENCE.sub("", text)) if not target.startswith("README"))


class Links(unittest.TestCase):
    def test_everything_that_is_named_is_there(self):
        listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard", "*.md", "*.cpp", "*.hpp", "*.sh"],
                                cwd=ROOT, capture_output=True, text=True, check=True).stdout.split()
        self.assertIn("README.md", listed)
        found = faults(ROOT, [name for name in listed if (ROOT / name).exists()])
        self.assertFalse(found, "\n" + "\n".join(found))

    def test_translations_show_the_same(self):
        shown, translated = (untranslated((ROOT / name).read_text(encoding="utf-8")) for name in ("README.md", "README.ko.md"))
        self.assertEqual(shown, translated)


class Canaries(unittest.TestCase):
    def found(self, text, name="docs/page.md"):
        with tempfile.TemporaryDirectory() as directory:
            root = pathlib.Path(directory)
            (root / "docs").mkdir()
            (root / "docs/other.md").write_text("# Who's there?\n", encoding="utf-8")
            (root / name).write_text(text, encoding="utf-8")
            return faults(root, [name])

    def test_what_is_not_there_is_found(self):
        for text in ("[a](nothing.md)", "[a](other.md#nobody)", "[a](#nobody)", "`docs/nothing.md`", "`docs/other/`", "`docs/noth*`"):
            with self.subTest(text):
                self.assertEqual(len(self.found(text)), 1)
        for text in ("// See docs/nothing.md.", "// See nothing.md.", "// See other.md#nobody.", "// See ADR 7."):
            with self.subTest(text):
                self.assertEqual(len(self.found(text, "docs/code.hpp")), 1)

    def test_what_is_there_is_not(self):
        for text in ("[a](other.md#whos-there)", "[a](https://example.com/b)", "`docs/other.md`", "`docs/other.*`", "`docs/`", "`a/b`", "`docs/o<x>.md`",
                     "```\n[a](nothing.md) `docs/nothing.md`\n```", "`docs/new.hpp`\n```cpp file=docs/new.hpp\n```"):
            with self.subTest(text):
                self.assertEqual(self.found(text), [])

    def test_a_translation_may_say_it_otherwise_but_not_show_something_else(self):
        page = "[a](b.md)\n```sh\nls\n```\n"
        self.assertEqual(untranslated(page), untranslated("[가](b.md)\n\n```sh\nls\n```\n"))
        for other in (page.replace("ls", "rm"), page.replace("b.md", "c.md"), page.split("\n", 1)[1]):
            with self.subTest(other):
                self.assertNotEqual(untranslated(page), untranslated(other))


if __name__ == "__main__":
    sys.exit(unittest.main())
