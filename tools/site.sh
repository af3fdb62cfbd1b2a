#!/usr/bin/env bash
# Builds the documentation site in build/site, with Zensical and Doxygen. It installs what is missing.
# A broken link, or a page that is not in the navigation (tools/site/zensical.yml), fails the build.
#   tools/site.sh            builds the site
#   tools/site.sh --serve    also serves it on http://127.0.0.1:8000
set -euo pipefail

mermaid=12.4.1 # the major version that Zensical expects

[[ $# -eq 0 || $* == --serve ]] || { sed -n '2,/^[^#]/s/^# //p' "${BASH_SOURCE[0]}" >&2 && exit 2; }
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."

tools/install-deps.sh site

tools=build/site-tools
locks=$({ cat tools/site/requirements.txt && echo "$mermaid" && pwd; } | sha256sum) # a venv is not relocatable
if [[ ! -f $tools/installed || $(<$tools/installed) != "$locks" ]]; then
  echo "Installing Zensical and Mermaid into $tools" >&2
  rm -rf $tools
  /usr/bin/python3 -m venv $tools
  $tools/bin/pip install --quiet -r tools/site/requirements.txt
  # Only Mermaid's bundle is needed, so its dependencies are not installed.
  npm pack --loglevel error --pack-destination $tools "mermaid@$mermaid" >/dev/null
  tar -xf "$tools/mermaid-$mermaid.tgz" -C $tools --strip-components 1 package/dist/mermaid.min.js package/LICENSE
  echo "$locks" >$tools/installed
fi

project=build/site-project
rm -rf $project build/site
$tools/bin/python -B tools/site/pages.py $project
$tools/bin/zensical build --config-file $project/zensical.yml
mv $project/site build/site
cp $tools/dist/mermaid.min.js build/site/assets
cp $tools/LICENSE build/site/assets/mermaid.LICENSE.txt
CREMA_INCLUDES=$(echo include modules/*/include) doxygen tools/site/Doxyfile

echo "The site is in build/site." >&2
[[ $# -eq 0 ]] || exec /usr/bin/python3 -m http.server --bind 127.0.0.1 --directory build/site 8000
