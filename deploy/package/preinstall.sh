#!/bin/sh
# Creates the user of sysusers.conf before the files that it owns are unpacked.
set -e
getent group cdcd >/dev/null || groupadd --system cdcd
getent passwd cdcd >/dev/null || useradd --system --gid cdcd --comment 'cdcd daemon' \
  --home-dir /var/lib/cdcd --no-create-home --shell /usr/sbin/nologin cdcd

# Only a new configuration gets a token from postinstall.sh: adding one to an existing node
# would lock out its clients.
if [ ! -e /etc/cdcd/cdcd.yaml ] && [ ! -L /etc/cdcd/cdcd.yaml ]; then
  [ -d /etc/cdcd ] || install -d -m 750 -g cdcd /etc/cdcd
  touch /etc/cdcd/.needs-token
fi
