#!/usr/bin/env bash
# A strict build of Zensical 0.1.6 fails for a link to a missing page or picture, but not for a link to another missing file. MkDocs 1.6.1,
# whose configuration it reads, fails for all three. So a project that moves to Zensical loses this check without a warning.
#
# Needs Python 3.11 with venv. Exits with 1 when this has changed. Seen on 2027-01-02:
seen='[a](missing.md): mkdocs fails, zensical fails
![a](missing.png): mkdocs fails, zensical fails
[a](missing.cpp): mkdocs fails, zensical passes
[a](index.md): mkdocs passes, zensical passes'
set -euo pipefail

directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"

python3 -m venv tools && tools/bin/pip install --quiet mkdocs==1.6.1 zensical==0.1.6 || exit 2
mkdir docs
echo 'site_name: Shop' >mkdocs.yml

build() {
  "tools/bin/$1" build --strict --clean >/dev/null 2>&1 && echo "$1 passes" || echo "$1 fails"
}

now=$(for link in '[a](missing.md)' '![a](missing.png)' '[a](missing.cpp)' '[a](index.md)'; do
  echo "$link" >docs/index.md
  echo "$link: $(build mkdocs), $(build zensical)"
done)
echo "$now"
[[ $now == "$seen" ]]
