#!/usr/bin/python3
"""Checks that no class has more than METHODS_MAX methods, because a larger class has more than one responsibility.

Every member function counts, including constructors and each overload. Universal Ctags finds them, in the files that layering_test.py
checks. The canaries at the end prove that the check can fail.
"""

import collections
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

from layering_test import ROOT, sources

METHODS_MAX = 45
# Ctags does not expand macros, and would take the annotations of core/base/process/mutex.hpp for functions.
ANNOTATIONS = ("GUARDED_BY", "ACQUIRED_BEFORE", "REQUIRES", "ACQUIRE", "RELEASE")


def method_counts(root: pathlib.Path) -> dict[str, int]:
    """Returns the number of methods of each class, by "path: name"."""
    command = ["ctags", "--options=NONE", "--output-format=json", "--language-force=C++", "--kinds-C++=csfp", "--fields=+ne", "-L", "-"]
    command += ["-I", ",".join(f"{name}+" for name in ANNOTATIONS)]
    paths = "".join(f"{path}\n" for path, _ in sources(root))
    listed = subprocess.run(command, cwd=root, input=paths, capture_output=True, text=True, check=True).stdout
    classes, functions = [], collections.defaultdict(list)
    for tag in map(json.loads, listed.splitlines()):
        if tag["kind"] in ("class", "struct"):
            classes.append(tag)
        elif "scope" in tag:
            functions[tag["path"], tag["scope"]].append(tag["line"])
    counts: dict[str, int] = {}
    for tag in classes:
        scope = "::".join(filter(None, [tag.get("scope"), tag["name"]]))
        # A definition outside the class repeats a declaration inside it.
        count = sum(tag["line"] <= line <= tag["end"] for line in functions[tag["path"], scope])
        name = f"{tag['path']}: {tag['name']}"
        counts[name] = max(count, counts.get(name, 0))
    return counts


def too_large(root: pathlib.Path) -> dict[str, int]:
    return {name: count for name, count in method_counts(root).items() if count > METHODS_MAX}


class ClassSize(unittest.TestCase):
    def test_no_class_has_too_many_methods(self) -> None:
        self.assertEqual(too_large(ROOT), {}, "split them by responsibility")

    def test_there_is_something_to_look_at(self) -> None:
        self.assertGreater(method_counts(ROOT)["http/connection/session.hpp: session"], 0)


class Canaries(unittest.TestCase):
    def found(self, text: str) -> dict[str, int]:
        with tempfile.TemporaryDirectory() as root:
            file = pathlib.Path(root, "actors/one.cpp")
            file.parent.mkdir()
            file.write_text(f"namespace crema {{\nnamespace {{\n{text}\n}}\n}}\n", encoding="utf-8")
            return too_large(pathlib.Path(root))

    def methods(self, pattern: str, count: int) -> str:
        return "\n".join(pattern.replace("NAME", f"m{number}") for number in range(count))

    def test_one_method_too_many_is_found_in_each_form(self) -> None:
        for method in [
            "void NAME();",
            "int NAME() const noexcept { return [] { return 1; }(); }",
            "virtual void NAME() = 0;",
            "template <class T> static auto NAME(T&& t) { return t; }",
            "void NAME() REQUIRES(mutex_);",
            "void NAME() try {} catch (const std::exception&) {}",
            "void overloaded(struct NAME*);",
        ]:
            with self.subTest(method):
                self.assertEqual(self.found(f"class big final : base {{\n{self.methods(method, METHODS_MAX)}\n}};"), {})
                found = self.found(f"class big final : base {{\n{self.methods(method, METHODS_MAX + 1)}\n}};")
                self.assertEqual(found, {"actors/one.cpp: big": METHODS_MAX + 1})

    def test_a_nested_class_is_counted_by_itself(self) -> None:
        text = f"class outer {{\nstruct inner {{\n{self.methods('void NAME();', METHODS_MAX + 1)}\n}};\n}};"
        self.assertEqual(self.found(text), {"actors/one.cpp: inner": METHODS_MAX + 1})

    def test_data_members_and_definitions_outside_the_class_are_not_counted(self) -> None:
        members = self.methods("void NAME();\nint NAME_ GUARDED_BY(mutex_);\nstd::function<void()> on_NAME_;", METHODS_MAX)
        self.assertEqual(self.found(f"class full {{\n{members}\n}};\n{self.methods('void full::NAME() {}', METHODS_MAX)}"), {})


if __name__ == "__main__":
    sys.exit(unittest.main())
