#!/usr/bin/env bash
# Generates the C++ file that embeds the built pages, both plain and gzipped. The assembler includes their bytes, so the compiler does not
# parse them. Called by CMake.
#   embed-pages.sh OUTPUT.cpp [DIST]     without DIST: no pages
set -euo pipefail

output=$1 dist=${2:-}
packed=${output%.cpp}.gz.d
rm -rf "$packed"
names=()
[[ -z "$dist" ]] || mapfile -t names < <(cd "$dist" && find . -type f -printf '%P\n' | LC_ALL=C sort)

# embed LABEL FILE: embeds the file between the symbols LABEL and LABEL_end. The checksum is for compiler caches, which do not read the file.
embed() {
  printf 'asm(".pushsection .rodata\\n%s: .incbin \\"%s\\"\\n%s_end: .byte 0\\n.popsection /* %s */");\n' "$1" "$2" "$1" "$(cksum <"$2")"
  printf 'extern "C" const char %s[], %s_end[];\n' "$1" "$1"
}

{
  printf '// Made by embed-pages.sh.\n#include <crema/serve.hpp>\n\n'
  for i in "${!names[@]}"; do
    mkdir -p "$(dirname "$packed/${names[i]}")"
    gzip -9 -n -c "$dist/${names[i]}" >"$packed/${names[i]}"
    embed "crema_page_$i" "$dist/${names[i]}"
    embed "crema_page_gz_$i" "$packed/${names[i]}"
  done
  printf '\nstd::span<const crema::detail::embedded_file> crema::detail::embedded_files() noexcept {\n'
  if [[ ${#names[@]} -gt 0 ]]; then
    printf '  static const embedded_file all[] = {\n'
    for i in "${!names[@]}"; do
      printf '      {"%s", {crema_page_%s, crema_page_%s_end}, {crema_page_gz_%s, crema_page_gz_%s_end}},\n' "${names[i]}" "$i" "$i" "$i" "$i"
    done
    printf '  };\n  return all;\n'
  else
    printf '  return {};\n'
  fi
  printf '}\n'
} >"$output"
