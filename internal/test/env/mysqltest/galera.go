package mysqltest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/wait"
)

// stateTransferScript copies the donor's files to a joining node on the same machine. MariaDB's
// own scripts need tools such as rsync or mariabackup.
const stateTransferScript = `#!/bin/sh
set -e
while [ $# -gt 0 ]; do
	case $1 in
	--role) role=$2 ;;
	--address) address=$2 ;;
	--datadir) data=$2 ;;
	--mysqld-args) break ;;
	esac
	shift
done
await() { for _ in $(seq 1200); do [ -s "$1" ] && return; sleep 0.1; done; exit 1; }
if [ "$role" = joiner ]; then
	echo "ready $address$data"
	await "$data/transferred"
	cat "$data/transferred"
	exit
fi
target=/${address#*/}
echo "flush tables"
await "$data/tables_flushed"
state=$(cat "$data/tables_flushed")
rm "$data/tables_flushed"
cp -a "$data"/ib* "$data"/aria_log* "$data"/*/ "$target"
echo "$state" >"$target/transferred"
echo continue
echo "done $state"
`

// StartGalera returns the two nodes of a Galera cluster, which share a server_id and log each
// other's transactions. The flags apply to both.
func StartGalera(t testing.TB, flags ...string) (a, b *Server) {
	t.Helper()
	item := debianItem("galera-4", "bookworm", "galera-4")
	unpack := item.Make
	item.Recipe += stateTransferScript
	item.Make = func(ctx context.Context, dir string) (string, error) {
		got, err := unpack(ctx, dir)
		return got, errors.Join(err, os.WriteFile(filepath.Join(dir, "wsrep_sst_local"), []byte(stateTransferScript), 0o700))
	}
	provider, err := item.Get(t.Context())
	fetch.Require(t, err)
	// The server searches PATH for the script.
	if err := os.Setenv("PATH", os.Getenv("PATH")+":"+provider.Dir); err != nil { //nolint:usetesting // t.Setenv is unavailable in parallel tests
		t.Fatal(err)
	}
	reserveAddress := func() string {
		port, err := machine.ReservePort()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = port.Release() })
		return port.Addr()
	}
	startNode := func(address, peer string) *Server {
		s, err := Open(t.Context(), MariaDB1011, t.Logf, Flags(
			"--wsrep-on=ON", "--wsrep-provider="+filepath.Join(provider.Dir, "usr", "lib", "galera", "libgalera_smm.so"),
			"--wsrep-cluster-address=gcomm://"+peer, "--wsrep-node-address="+address, "--log-slave-updates", "--innodb-autoinc-lock-mode=2",
			"--wsrep-sst-method=local", "--wsrep-sst-receive-address=127.0.0.1",
			"--wsrep-provider-options=gcache.size=8M;evs.suspect_timeout=PT60S;evs.inactive_timeout=PT90S;evs.install_timeout=PT60S;"+
				"gmcast.listen_addr=tcp://"+address+";ist.recv_addr="+reserveAddress(),
		), Flags(flags...))
		fetch.Require(t, err)
		t.Cleanup(func() { _ = s.Close() })
		wait.Until(t, "the Galera node is ready", func() bool {
			return s.execOnNewConn(t.Context(), []string{"SELECT 1 FROM mysql.db"}) == nil // refused until the node has synchronized
		})
		return s
	}
	first := reserveAddress()
	return startNode(first, ""), startNode(reserveAddress(), first)
}
