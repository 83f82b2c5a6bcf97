#!/bin/sh
# Usage: build.sh BIN DIST FORMAT..., from the root of the repository.
# Compiles cdcd into the directory BIN and packages it into the directory DIST, reproducibly.
# A format is tar, deb, rpm or sbom. The environment may set:
#   PLATFORMS   a list such as "linux/arm64 darwin/arm64"; the default is this machine's platform
#   MAINTAINER  the contact in the deb and the rpm
#   COMPILE     a replacement for compile.sh; "true" packages the files that BIN already contains
set -eu
bin=$1 dist=$2 go=${GO:-go}
shift 2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

fail() {
  echo "$1" >&2
  exit 2
}

# reset_environment removes the settings that would change the output, including those of
# "go env -w". It keeps the proxies, the caches, GOFIPS140 and the choice of toolchain.
reset_environment() {
  umask 022
  export LC_ALL=C TZ=UTC CGO_ENABLED=0 GOWORK=off
  unset CDPATH GZIP POSIXLY_CORRECT TAR_OPTIONS
  filter=
  for name in GOFLAGS GOOS GOARCH GOAMD64 GOARM64 GOEXPERIMENT GO111MODULE \
    GODEBUG GOCOMPILEDEBUG GO_EXTLINK_ENABLED GO_LDSO; do
    unset "$name"
    filter="$filter/^$name=/d;"
  done
  settings=$("$go" env GOENV)
  if [ -f "$settings" ]; then
    sed "$filter" "$settings" >"$work/go.env"
    export GOENV="$work/go.env"
  fi
}

# select_platform sets the variables that describe the platform $1.
select_platform() {
  os=${1%/*} ARCH=${1#*/} build=$bin
  [ "$1" = "$host" ] || build=$bin/$os-$ARCH
}

compile() {
  echo "compiling for $1"
  select_platform "$1"
  GOOS=$os GOARCH=$ARCH "${COMPILE:-deploy/package/compile.sh}" "$build"
}

# stage installs the selected build for the prefix $1 into STAGE/$2, with fixed modes and times.
stage() {
  rm -rf "$STAGE"
  deploy/package/install.sh "$bin" "$1" "$STAGE/$2" "$os" "$build"
  chmod -R u=rwX,go=rX,g-s "$STAGE" # TMPDIR may pass on a setgid bit or a default ACL
  find "$STAGE" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
}

# package writes the selected build in the format $1.
package() {
  name=cdcd-$VERSION-$os-$ARCH
  case $os/$1 in
  */tar)
    stage /usr/local "$name"
    tar -C "$STAGE" --format=gnu --sort=name --owner=0 --group=0 --numeric-owner \
      --use-compress-program='gzip -n' -cf - "$name" >"$dist/$name.tar.gz"
    echo "created package: $dist/$name.tar.gz"
    ;;
  */sbom)
    "$go" run ./internal/tools/sbom "$build/cdcd" "$VERSION" >"$dist/$name.cdx.json"
    echo "created SBOM: $dist/$name.cdx.json"
    ;;
  linux/*)
    stage /usr usr
    "$go" tool -modfile=internal/tools/nfpm.mod nfpm package \
      --config deploy/package/nfpm.yaml --packager "$1" --target "$dist"
    ;;
  *) echo "skipping the $1 for $os/$ARCH: the format is only for Linux" ;;
  esac
}

reset_environment
host=$("$go" env GOHOSTOS)/$("$go" env GOHOSTARCH)
platforms=${PLATFORMS:-$host}
for platform in $platforms; do
  case $platform in
  "$host" | linux/amd64 | linux/arm64 | darwin/amd64 | darwin/arm64) ;;
  *) fail "unknown platform $platform: want linux/amd64, linux/arm64, darwin/amd64 or darwin/arm64, separated by spaces" ;;
  esac
done
for format; do
  case $format in
  tar | deb | rpm | sbom) ;;
  *) fail "unknown package format $format: want tar, deb, rpm or sbom" ;;
  esac
done

# Every platform needs this machine's binary, which prints the version, completion and man page.
# Compiling comes first, because Go would record new files in DIST as a modified checkout.
compile "$host"
for platform in $platforms; do
  [ "$platform" = "$host" ] || compile "$platform"
done

VERSION=$("$bin/cdcd" version) # cdcd 1.2.3+commit go1.26.0 linux/amd64
VERSION=${VERSION#cdcd }
VERSION=${VERSION%%[+ ]*}
# Files have the time of the commit, or 1980-01-01 outside a git repository.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --no-show-signature --format=%ct 2>/dev/null || echo 315532800)}
STAGE=$work/stage
export VERSION ARCH SOURCE_DATE_EPOCH STAGE

mkdir -p "$dist"
for platform in $platforms; do
  select_platform "$platform"
  for format; do
    package "$format"
  done
done
cd "$dist"
sha256sum cdcd[-_]* >SHA256SUMS
