#!/bin/sh
# Adds a random http.token to a cdcd.yaml that this installation created. Without a token, every
# local user could change connectors and read their passwords over HTTP.
set -e
config=/etc/cdcd/cdcd.yaml
marker=/etc/cdcd/.needs-token # written by preinstall.sh
if [ -e $marker ] && [ -f $config ] && ! grep -q 'token:' $config; then
  token=$(od -An -v -N24 -tx1 /dev/urandom | tr -d ' \n')
  [ ${#token} -eq 48 ]
  # The script goes through standard input, to keep the token out of the process list.
  printf '/^http:$/a\\  token: "%s" # required to change connectors over HTTP\n' "$token" | sed -i -f - $config
fi
rm -f $marker

# cdcd is not restarted: the operator restarts the nodes of a cluster one at a time.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
