"""pages.py DIRECTORY: writes a project for Zensical from the repository's Markdown files, which are written for GitHub.

A source file or folder that a page links to gets a page below source/. So each link works without a repository host, and shows the
version that the page describes.
"""

import os
import pathlib
import posixpath
import re
import shutil
import subprocess
import sys

import yaml
from pygments.lexers import find_lexer_class_for_filename

ROOT = pathlib.Path(__file__).resolve().parents[2]
TRACKED = sorted(name for name in subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                                                          cwd=ROOT, text=True).split("\0") if (ROOT / name).is_file())
PAGES = [name for name in TRACKED if name.endswith(".md")]
PICTURES = [name for name in TRACKED if name.endswith((".png", ".svg")) and "docs/" in name]
# The first alternative skips code, where C++ lambdas look like links.
LINK = re.compile(r"(?P<ticks>`+).*?(?P=ticks)|\]\((?P<path>[^)\s:#]+)(?P<anchor>#[^)\s]*)?\)", re.DOTALL)
# Entries of the navigation that the search leaves out. They use the same words as the guides, and would displace them.
NOT_SEARCHED = {"Changelog", "Data formats", "Design decisions", "Source folders", "Moved pages"}
API = """# C++ API

The <a href="../api/index.html">API reference</a> is generated from the comments in the public headers of the library and its modules. It has
a search of its own, for the names of types and functions.

- <a href="../api/files.html">Headers</a>: each begins with an overview.
- <a href="../api/namespacecrema.html">Namespace <code>crema</code></a>: functions, concepts and aliases.
- <a href="../api/annotated.html">Classes</a>

[The public interface](../include/README.md) says in which order to read the headers.
"""


def listed(entry, without=()):
    """The pages and patterns in an entry of the navigation, except those below the given titles."""
    if isinstance(entry, dict):
        entry = [below for title, below in entry.items() if title not in without]
    return {entry} if isinstance(entry, str) else {name for below in entry for name in listed(below, without)}


def expanded(navigation):
    """Replaces each pattern with its pages."""
    def expand(entries):
        for entry in entries:
            if isinstance(entry, dict):
                yield {title: below if isinstance(below, str) else list(expand(below)) for title, below in entry.items()}
            elif "*" in entry:
                found = sorted(name for name in unnamed if pathlib.PurePosixPath("/", name).match(entry))
                unnamed.difference_update(found)
                yield from found
            else:
                yield entry

    unnamed = set(PAGES) - listed(navigation)
    return list(expand(navigation))


def page_of(name):
    """The page that shows a file or folder. Zensical leaves out paths with a leading dot."""
    if name in PAGES or name in PICTURES:
        return name
    return f"{name}/README.md" if f"{name}/README.md" in PAGES else f"source/{name.replace('/.', '/_').lstrip('.')}.md"


def source_page(name):
    """Markdown that shows a source file, or lists a folder. Its links are relative to the parent folder, as if it stood beside `name`."""
    head = f"# `{name}`\n\n"
    if (ROOT / name).is_dir():
        entries = sorted({file[len(name) + 1:].split("/")[0] for file in TRACKED if file.startswith(f"{name}/")})
        return head + "".join(f"- [`{entry}`]({posixpath.basename(name)}/{entry})\n" for entry in entries)
    lexer = find_lexer_class_for_filename(name)
    return head + f"``````{lexer.aliases[0] if lexer else 'text'}\n{(ROOT / name).read_text(encoding='utf-8', errors='replace')}\n``````\n"


def from_github(text):
    """Adapts what Python-Markdown reads differently: `file=` after a fence's language, the indentation inside a list, a list
    without an empty line before it, and an escaped | in a table's code."""
    def unescape_code(row):
        return re.sub(r"`[^`]*`", lambda code: code[0].replace("\\|", "|"), row[0])

    text = re.sub(r"^(```\w+) file=(\S+)$", r'\1 title="\2"', text, flags=re.MULTILINE)
    parts = re.split(r"(^```.*?^```+$)", text, flags=re.MULTILINE | re.DOTALL)
    for pattern, replacement in (r"^ {2,3}(?=\S)", "    "), (r"^(?!- |\d+\. ).+\n(?=- |\d+\. )", r"\g<0>\n"), (r"^\|.*", unescape_code):
        parts[::2] = [re.sub(pattern, replacement, prose, flags=re.MULTILINE) for prose in parts[::2]]
    return "".join(parts)


def relative(target, page):
    return posixpath.relpath(f"/{target}", posixpath.dirname(f"/{page}"))


def with_diagrams(text, page):
    """The theme fetches Mermaid from a CDN unless it is already loaded. It is large, so only pages with a diagram load it."""
    text, diagrams = re.subn(r"^```mermaid$.*?^```$", r'<div class="diagram" markdown>\n\g<0>\n</div>', text, flags=re.MULTILINE | re.DOTALL)
    return text + (f'\n<script src="{relative("assets/mermaid.min.js", page)}"></script>\n' if diagrams else "")


def repository_pages(searched):
    """Yields the path and the Markdown of each page, and of each source file or folder that they link to."""
    def relink(link, name):
        if not link["path"]:
            return link[0]  # code
        target = posixpath.normpath(posixpath.join(posixpath.dirname(name), link["path"]))
        # A strict build of Zensical reports a missing page or picture, but no other missing file.
        if not any(f"{file}/".startswith(f"{target}/") for file in TRACKED):
            sys.exit(f"{name} links to {link['path']}, which is not in the repository.")
        if page_of(target).startswith("source/") and target not in names:
            names.append(target)
        return f"]({relative(page_of(target), page_of(name))}{link['anchor'] or ''})"

    names = list(PAGES)
    for name in names:  # relink() adds the source files
        text = with_diagrams(from_github((ROOT / name).read_text(encoding="utf-8")), name) if name in PAGES else source_page(name)
        head = "" if name in searched else f"---\nsearch: {{exclude: true}}\nhide: [{'' if name in PAGES else 'navigation, toc'}]\n---\n"
        yield page_of(name), head + LINK.sub(lambda link: relink(link, name), text)


def main(project):
    def new(name):
        (project / "docs" / name).parent.mkdir(parents=True, exist_ok=True)
        return project / "docs" / name

    config = yaml.safe_load((ROOT / "tools/site/zensical.yml").read_text(encoding="utf-8"))
    config.update(nav=expanded(config["nav"]), site_url=os.getenv("CREMA_SITE_URL"), repo_url=os.getenv("CREMA_REPOSITORY_URL"))
    generated = {"reference/api.md": API}
    # Zensical does not check the navigation. The translation is linked from the first page.
    if differing := listed(config["nav"]) ^ ({*PAGES, *generated} - {"README.ko.md"}):
        sys.exit(f"The navigation in tools/site/zensical.yml must list exactly the pages that exist. Add or remove: {', '.join(sorted(differing))}")
    for name, text in (*generated.items(), *repository_pages(searched=listed(config["nav"], NOT_SEARCHED) | {"README.ko.md"})):
        new(name).write_text(text, encoding="utf-8")
    for name in PICTURES:
        shutil.copy(ROOT / name, new(name))
    shutil.copy(ROOT / "tools/site/site.css", new("site.css"))
    (project / "zensical.yml").write_text(yaml.safe_dump(config, sort_keys=False), encoding="utf-8")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
