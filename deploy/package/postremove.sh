#!/bin/sh
# Makes a running systemd reload its units.
set -e
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
