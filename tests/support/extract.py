"""Extracts the code blocks of a Markdown page, and the files that they define.

A fence names its file after the language, where GitHub does not show it:
  ```cpp file=PATH   the file's text
  ```diff file=PATH  changes to the file: hunks of " ", "-" and "+" lines, separated by "@@". Each hunk must match exactly once.
"""

import re
from typing import NamedTuple

FENCE = re.compile(r"^```(\w*)(?: file=(\S+))?\n(.*?)^```$", re.MULTILINE | re.DOTALL)


class PageError(Exception):
    """The page is inconsistent with the files."""


class Block(NamedTuple):
    language: str
    file: str  # or None
    text: str


def blocks(page):
    fences = len(re.findall(r"^```", page, re.MULTILINE))
    found = [Block(*match.groups()) for match in FENCE.finditer(page)]
    if fences != 2 * len(found):
        raise PageError(f"{fences} fences, but {len(found)} blocks that could be read")
    return found


def patched(text, diff):
    text = "\n" + text
    for hunk in diff.split("@@\n"):
        lines = hunk.splitlines()
        if not all(line.startswith((" ", "-", "+")) for line in lines):
            raise PageError(f"each line of a diff begins with a space, - or +:\n{hunk}")
        old, new = ("\n" + "".join(line[1:] + "\n" for line in lines if line[0] in (" ", sign)) for sign in "-+")
        if text.count(old) != 1:
            raise PageError(f"this is there {text.count(old)} times:{old}")
        text = text.replace(old, new)
    return text[1:]


def write(block, directory):
    file = directory / block.file
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(patched(file.read_text(encoding="utf-8"), block.text) if block.language == "diff" else block.text, encoding="utf-8")
