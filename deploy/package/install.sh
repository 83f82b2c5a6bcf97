#!/bin/sh
# Usage: install.sh BIN PREFIX TARGET [OS BUILD], from the root of the repository.
# Copies the build in BIN, and the files that ship with it, into the directory TARGET.
# PREFIX is the path that TARGET has on the machine that runs cdcd.
# For another platform, OS is its GOOS and BUILD the directory of its build. The binary in BIN
# then only prints the completion and the man page.
set -eu
umask 022
bin=$1 prefix=$2 target=$3 os=${4:-linux} build=${5:-$1}
doc=share/doc/cdcd

# put writes the output of a command to a file in TARGET.
put() {
  file=$target/$1
  shift
  mkdir -p "$(dirname "$file")"
  "$@" >"$file"
}

mkdir -p "$target/bin"
install -m 755 "$build/cdcd" "$target/bin/cdcd"
if [ "$os" = linux ]; then
  put lib/systemd/system/cdcd.service sed "s|/usr/local/bin/|$prefix/bin/|" deploy/cdcd.service
  put lib/sysusers.d/cdcd.conf cat deploy/package/sysusers.conf
fi
put share/bash-completion/completions/cdcd "$bin/cdcd" completion bash
put share/fish/vendor_completions.d/cdcd.fish "$bin/cdcd" completion fish
put share/zsh/site-functions/_cdcd "$bin/cdcd" completion zsh
put share/man/man1/cdcd.1 "$bin/cdcd" man
gzip -9nf "$target/share/man/man1/cdcd.1"
put $doc/licences.txt cat "$build/licences.txt"
for name in LICENSE ./*.md docs/*.* docs/*/*; do
  case $name in
  *.go) ;; # embeds the runbook in the binary
  *) put "$doc/$name" cat "$name" ;;
  esac
done
put $doc/docs/messages.yaml cat internal/health/runbook/messages.yaml
# These are not in share/doc, which minimal systems exclude, because other programs load them.
for name in prometheus/alerts.yaml grafana/cdcd.json; do
  put share/cdcd/$name cat deploy/$name
done
# The packaged cdcd.yaml mentions this path. Changing that file would make dpkg prompt during
# the upgrade of every edited copy.
ln -sf reference/configuration.md "$target/$doc/docs/configuration.md"
for name in cdcd.yaml shop.json; do
  put $doc/examples/$name cat deploy/package/$name
done
