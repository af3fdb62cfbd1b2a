#!/usr/bin/env bash
# Checks the format and the lint of the files that were added after version 0.1, including untracked files. It installs its tools.
#   tools/lint.sh              all such files
#   tools/lint.sh FILE...      only these files
set -euo pipefail

release_commit=2bdc6b8448b3aa6a46b371b1df57d035a2644eca # version 0.1. The files of this commit are exempt

[[ ${1:-} =~ ^(-h|--help)$ ]] && exec sed -n '2,/^[^#]/s/^# //p' "${BASH_SOURCE[0]}"
source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd -P)
tools="$source_dir/build/lint"
"$source_dir/tools/install-deps.sh" lint

if [[ $# -gt 0 ]]; then
  listed=$(realpath --canonicalize-existing --relative-to="$source_dir" -- "$@")
else
  listed=$(cd "$source_dir" && tools/lint/new_files.py "$release_commit")
fi
cd "$source_dir"

cpp=() rust=() python=() typed_python=() shell=() web=()
while IFS= read -r file; do
  case $file in
    *.cpp | *.hpp | *.c | *.h) cpp+=("$file") ;;
    *.rs) rust+=("$file") ;;
    *.py)
      python+=("$file")
      [[ /$file == */tests/* || $file == conftest.py ]] || typed_python+=("$file")
      ;;
    *.sh) shell+=("$file") ;;
    *.ts | *.tsx | *.js | *.cjs | *.mjs | *.css) web+=("$file") ;;
    *) if [[ -f $file ]] && grep -aqE '^#!.*[/ ](ba)?sh\b' < <(head -n 1 -- "$file"); then shell+=("$file"); fi ;;
  esac
done <<<"$listed"

install_python_tools() {
  local wanted
  wanted=$(cat tools/lint/requirements.txt && pwd) # a venv is not relocatable
  [[ -f $tools/python/installed && $(<"$tools/python/installed") == "$wanted" ]] && return
  echo "Installing: ruff, mypy and shellcheck" >&2
  /usr/bin/python3 -m venv --clear "$tools/python"
  "$tools/python/bin/pip" install --quiet --disable-pip-version-check -r tools/lint/requirements.txt
  echo "$wanted" >"$tools/python/installed"
}

# Each check takes a list of files, prints its complaints, and fails if it has any.
check_clang_format() { clang-format --dry-run -Werror "$@"; }
check_clang_tidy() { tools/lint/tidy_files.py "$tools/cmake" "$@"; }
check_ruff() { "$tools/python/bin/ruff" check --quiet "$@"; }
check_ruff_format() { "$tools/python/bin/ruff" format --quiet --diff "$@"; }
check_shellcheck() { "$tools/python/bin/shellcheck" "$@"; }

# One run for each file, because scripts in different folders may have the same module name. New code may call the exempt files, whose
# functions have no annotations.
check_mypy() {
  local file libraries status=0
  for file; do
    libraries=$tools/python
    [[ $file != examples/polyglot/* ]] || { examples/polyglot/install.sh && libraries=$source_dir/build/polyglot; }
    MYPYPATH=tests/support "$tools/python/bin/mypy" --python-executable="$libraries/bin/python" --strict --allow-untyped-calls \
      --follow-imports=silent --no-error-summary --cache-dir="$tools/mypy" "$file" || status=1
  done
  return "$status"
}

# Given a path, rustfmt would also check the file's submodules, which may be exempt.
check_rustfmt() {
  local file status=0
  for file; do
    diff --unified "$file" <("$rust_dir/rustfmt" --edition 2021 <"$file") || status=1
  done
  return "$status"
}

# Clippy checks whole crates, so its warnings are filtered by file. Their paths are absolute, or relative to the crate's workspace.
check_clippy() {
  local file manifest workspace report path message status=0
  for file; do
    manifest=$(cd "$(dirname -- "$file")" && "$rust_dir/cargo" locate-project --message-format plain) || return 1
    workspace=$("$rust_dir/cargo" locate-project --workspace --message-format plain --manifest-path "$manifest")
    if ! report=$(PATH="$rust_dir:$PATH" cargo clippy --quiet --locked --all-targets --no-deps --message-format short \
      --manifest-path "$manifest" --target-dir "$tools/cargo" 2>&1); then
      echo "$report"
      return 1
    fi
    while IFS=: read -r path message; do
      if [[ $path -ef $file || ${workspace%/*}/$path -ef $file ]]; then echo "$file:$message" && status=1; fi
    done <<<"$report"
  done
  return "$status"
}

check_biome() {
  bash tools/cmake/copy-page-kit.sh "$source_dir/web" "$tools/web" &&
    (cd "$tools/web" && node_modules/.bin/biome check --error-on-warnings "${@/#/$source_dir/}")
}

# run CHECK FILE...
failed=()
run() {
  [[ $# -gt 1 ]] || return 0
  "check_${1//-/_}" "${@:2}" || failed+=("$1")
}

install_python_tools
rust_dir=$(tools/find-rust.sh)
run ruff "${python[@]}"
run ruff-format "${python[@]}"
run mypy "${typed_python[@]}"
run shellcheck "${shell[@]}"
run biome "${web[@]}"
run rustfmt "${rust[@]}"
run clippy "${rust[@]}"
run clang-format "${cpp[@]}"
run clang-tidy "${cpp[@]}"

if [[ ${#failed[@]} -gt 0 ]]; then
  echo "These checks failed: ${failed[*]}" >&2
  exit 1
fi
echo "The linters have no complaints." >&2
