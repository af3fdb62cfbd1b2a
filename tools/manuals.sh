#!/usr/bin/env bash
# Generates manual pages from the --help output of a built crema: one for the program and one for each command. Called by CMake.
#   tools/manuals.sh BINARY DIRECTORY
set -euo pipefail

binary=$1
directory=$2
rm -rf "$directory"
mkdir -p "$directory"
version=$("$binary" version)

# write_manual NAME COMMAND...: the first line of the help is the summary; a line such as "Options:" starts a section.
write_manual() {
  local name=$1
  shift
  "$binary" "$@" --help | sed -e 's/\\/\\\\/g' -e 's/-/\\-/g' -e "s/^[.']/\\\\\\&&/" | awk -v name="$name" -v version="$version" '
    NR == 1 { printf ".TH %s 1 \"\" \"%s\"\n.SH NAME\n%s \\- %s\n", toupper(name), version, name, $0; next }
    sub(/^Usage: /, "") { print ".SH SYNOPSIS\n.nf" }
    /^[A-Z][a-z]+( commands)?:$/ { sub(/:/, ""); print ".SH " toupper($0) "\n.nf"; next }
    { print }
    END { print ".SH SEE ALSO\n.nf\ncrema(1). The settings: crema config explain" }' | gzip -9n >"$directory/$name.1.gz"
}

write_manual crema
for command in $("$binary" --help | sed -n '/commands:$/,/^$/s/^  \([a-z]*\) .*/\1/p'); do
  write_manual "crema-$command" "$command"
done
