#!/usr/bin/env bash
# Installs gRPC, and the Python libraries into build/polyglot. Silent if they are already installed.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd -P)
python=${here%/examples/polyglot}/build/polyglot
"$here/../../tools/install-deps.sh" polyglot

wanted=$(cat "$here/python/requirements.txt" && echo "$python") # a venv is not relocatable
[[ -f $python/installed && $(<"$python/installed") == "$wanted" ]] && exit 0
echo "Installing the Python libraries of examples/polyglot" >&2
/usr/bin/python3 -m venv --clear "$python"
"$python/bin/pip" install --quiet --disable-pip-version-check -r "$here/python/requirements.txt"
echo "$wanted" >"$python/installed"
