#!/usr/bin/env bash
# Builds a release in build/package: the Debian packages crema, crema-dbgsym and crema-dev, a software bill of materials (CycloneDX), and
# the source archive. Prints the path of the package crema. The same sources give the same bytes.
#   tools/package.sh              with -O2 and debug information
#   tools/package.sh release      packages the build of ./run.sh instead, in build/release, as the tests do
set -euo pipefail

source_dir=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
preset=${1:-package}
build="$source_dir/build/$preset"
"$source_dir/tools/install-deps.sh" package
"$source_dir/tools/build.sh" "$preset" installable manuals >&2
"$source_dir/tools/notices.sh" "$build" >"$build/copyright"
SOURCE_DATE_EPOCH=$(git -C "$source_dir" log -1 --format=%ct)
export SOURCE_DATE_EPOCH
version=$("$build/crema" version | cut -d ' ' -f 2)
cd "$build"

# A program that is built with crema-dev loads the same shared libraries as crema.
mkdir -p debian
touch debian/control
libraries=$(dpkg-shlibdeps -O crema 2>package.log) || { cat package.log >&2; exit 1; }
tools="g++ (>= 4:$(g++ -dumpversion)), cmake (>= 3.25), ninja-build"
cpack -D "CPACK_DEBIAN_DEV_PACKAGE_DEPENDS=$tools, ca-certificates, tzdata, ${libraries#*=}" >package.log 2>&1 || { cat package.log >&2; exit 1; }

package=$build/crema_${version}_$(dpkg --print-architecture).deb
"$source_dir/tools/sbom.py" "$build" "$version" >"${package%.deb}.cdx.json"
"$source_dir/tools/pack-source.sh" "$build" "$build/crema-$version-source.tar.gz"
echo "$package"
