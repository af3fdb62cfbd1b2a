"""MkDocs hooks that publish the repository's Markdown files from where they are. The files are written for GitHub.

A source file or folder that a page links to gets a page below source/. So each link works without a repository host, and shows the
version that the page describes.
"""

import pathlib
import posixpath
import re
import subprocess

from mkdocs.structure.files import File
from mkdocs.utils import get_relative_url
from pygments.lexers import find_lexer_class_for_filename

ROOT = pathlib.Path(__file__).resolve().parents[2]
TRACKED = sorted(name for name in subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                                                          cwd=ROOT, text=True).split("\0") if (ROOT / name).is_file())
PAGES = [name for name in TRACKED if name.endswith(".md")]
PICTURES = [name for name in TRACKED if name.endswith((".png", ".svg")) and "docs/" in name]
# The first alternative skips code, where C++ lambdas look like links.
LINK = re.compile(r"(?P<ticks>`+).*?(?P=ticks)|\]\((?P<path>[^)\s:#]+)(?P<anchor>#[^)\s]*)?\)", re.DOTALL)


def on_config(config):
    """Expands the patterns in the navigation."""
    def names(entry):
        return [entry] if isinstance(entry, str) else [name for e in (entry.values() if isinstance(entry, dict) else entry) for name in names(e)]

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

    unnamed = set(PAGES) - set(names(config.nav))
    config.nav = list(expand(config.nav))


def page_of(name):
    """The page that shows a file or folder. MkDocs leaves out paths with a leading dot."""
    if name in PAGES or name in PICTURES:
        return name
    return f"{name}/README.md" if f"{name}/README.md" in PAGES else f"source/{name.replace('/.', '/_').lstrip('.')}.md"


def source_page(name):
    """Markdown that shows a source file, or lists a folder. Its links are relative to the parent folder, as if it stood beside `name`."""
    head = f"---\nsearch: {{exclude: true}}\nhide: [navigation, toc]\n---\n# `{name}`\n\n"
    if (ROOT / name).is_dir():
        entries = sorted({file[len(name) + 1:].split("/")[0] for file in TRACKED if file.startswith(f"{name}/")})
        return head + "".join(f"- [`{entry}`]({posixpath.basename(name)}/{entry})\n" for entry in entries)
    lexer = find_lexer_class_for_filename(name)
    return head + f"``````{lexer.aliases[0] if lexer else 'text'}\n{(ROOT / name).read_text(encoding='utf-8', errors='replace')}\n``````\n"


def from_github(text):
    """Adapts what Python-Markdown reads differently: `file=` after a fence's language, the indentation inside a list, and a list
    without an empty line before it."""
    text = re.sub(r"^(```\w+) file=(\S+)$", r'\1 title="\2"', text, flags=re.MULTILINE)
    parts = re.split(r"(^```.*?^```+$)", text, flags=re.MULTILINE | re.DOTALL)
    for pattern, replacement in (r"^ {2,3}(?=\S)", "    "), (r"^(?!- |\d+\. ).+\n(?=- |\d+\. )", r"\g<0>\n"):
        parts[::2] = [re.sub(pattern, replacement, prose, flags=re.MULTILINE) for prose in parts[::2]]
    return "".join(parts)


def on_files(files, config):
    def relink(link, name):
        target = link["path"] and posixpath.normpath(posixpath.join(posixpath.dirname(name), link["path"]))
        if not target or not any(f"{file}/".startswith(f"{target}/") for file in TRACKED):
            return link[0]  # code, or a broken link, which MkDocs reports
        if page_of(target).startswith("source/") and target not in names:
            names.append(target)
        return f"]({get_relative_url(page_of(target), page_of(name))}{link['anchor'] or ''})"

    for name in PICTURES:
        files.append(File.generated(config, name, abs_src_path=str(ROOT / name)))
    names = list(PAGES)
    for name in names:  # relink() adds the source files
        text = from_github((ROOT / name).read_text(encoding="utf-8")) if name in PAGES else source_page(name)
        files.append(File.generated(config, page_of(name), content=LINK.sub(lambda link: relink(link, name), text)))


def on_page_content(html, page, **_):
    # In a table, GitHub reads \| as | also inside code.
    html = re.sub(r"<td.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)
    html, diagrams = re.subn(r'<pre class="mermaid">.*?</pre>', r'<div class="diagram">\g<0></div>', html, flags=re.DOTALL)
    # The theme fetches Mermaid from a CDN unless it is already loaded. It is large, so only pages with a diagram load it.
    return html + (f'<script src="{get_relative_url("assets/mermaid.min.js", page.url)}"></script>' if diagrams else "")
