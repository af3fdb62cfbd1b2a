#!/usr/bin/env bash
# Links a static Rust library into one object whose only global symbols are the functions crema_*. Its standard library, allocator and panic
# handler then cannot collide with those of another Rust library (ADR 95). The other symbols keep their names, for stack traces.
#   tools/cmake/isolate-rust.sh INPUT.a OUTPUT.a
set -euo pipefail

input=$1 output=$2
object=${output%.a}.o
trap 'rm -f "$object"' EXIT

# Not nm: it may pass the embedded bitcode to the plugin of an older LLVM.
roots=$(readelf --syms --wide "$input" | awk '$5 == "GLOBAL" && $7 != "UND" && $8 ~ /^crema_/ { print "--undefined=" $8 }')
# Section groups are dissolved, because the final link would merge them by name, even if their symbols are local.
# No --gc-sections: it turns unused weak references into strong ones, and the C library may lack those functions.
ld.bfd --relocatable --force-group-allocation $roots "$input" -o "$object"
objcopy --wildcard --keep-global-symbol='crema_*' --remove-section=.llvmbc --remove-section=.llvmcmd "$object"
rm -f "$output"
ar rcsD "$output" "$object"
