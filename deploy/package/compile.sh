#!/bin/sh
# Usage: compile.sh BIN, from the root of the repository.
# Writes the binary for GOOS and GOARCH, and the licences of its modules, to the directory BIN.
set -eu
bin=$1 go=${GO:-go}

CGO_ENABLED=0 "$go" build -trimpath -o "$bin/cdcd" ./cmd/cdcd
platform=$("$go" env GOOS)/$("$go" env GOARCH)
GOOS='' GOARCH='' "$go" run ./internal/tools/licences "$platform" >"$bin/licences.txt"
