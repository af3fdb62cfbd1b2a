#!/usr/bin/python3
"""Prints the files of the working tree that did not exist at a commit, under their present name or an earlier one.

Usage: tools/lint/new_files.py COMMIT, in the root of a repository. Untracked files count, and ignored files do not.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile


def git(*arguments: str, index: pathlib.Path | None = None) -> str:
    environment = {**os.environ, "GIT_INDEX_FILE": str(index)} if index else None
    command = ["git", "-c", "core.quotePath=false", "-c", "diff.renameLimit=0", *arguments]
    return subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout


def new_files(commit: str) -> list[str]:
    renames = ("--find-renames", "--diff-filter=R", "--name-status")
    with tempfile.TemporaryDirectory() as directory:
        # Git detects a move only if the index has the new name. A copy of the index leaves the user's staged changes alone.
        index = pathlib.Path(shutil.copy2(git("rev-parse", "--git-path", "index").strip(), directory))
        git("add", "--intent-to-add", ".", index=index)
        added = git("diff", "--find-renames", "--diff-filter=A", "--name-only", commit, index=index)
        uncommitted_moves = git("diff", *renames, "HEAD", index=index)

    # A file that was moved and later rewritten no longer resembles its original, so each move is followed.
    committed_moves = git("log", "--reverse", "--topo-order", "--format=", *renames, f"{commit}..HEAD")
    exempt = set(git("ls-tree", "-r", "--name-only", commit).splitlines())
    for move in filter(None, (committed_moves + uncommitted_moves).splitlines()):
        _, source, target = move.split("\t")
        if source in exempt:
            exempt.add(target)
    return [file for file in added.splitlines() if file not in exempt]


def main(commit: str) -> None:
    if subprocess.run(["git", "cat-file", "-e", f"{commit}^{{commit}}"], stderr=subprocess.DEVNULL).returncode != 0:
        sys.exit(f"This checkout lacks the commit {commit}, which tells old files from new ones. Run: git fetch --unshallow")
    for file in new_files(commit):
        print(file)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
