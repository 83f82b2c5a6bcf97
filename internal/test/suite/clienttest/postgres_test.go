package clienttest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// startPostgres runs a server of the test's own, and returns the address of each database.
// There are none where Postgres is not installed.
func startPostgres(t *testing.T, databases []string) map[string]object {
	t.Helper()
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	check(t, err)
	if len(found) == 0 {
		t.Run("postgres", func(t *testing.T) { t.Skipf("%v: no Postgres (install postgresql)", fetch.ErrUnavailable) })
		return nil
	}
	data, err := os.MkdirTemp("", "cdcd-postgres") //nolint:usetesting // another user must reach it
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(data)) })
	var user []string
	if os.Geteuid() == 0 { // Postgres does not run as root
		const nobody = 65534
		user = []string{"setpriv", "--reuid", fmt.Sprint(nobody), "--regid", fmt.Sprint(nobody), "--clear-groups", "--pdeathsig", "keep"}
		check(t, os.Chown(data, nobody, nobody))
	}
	command := func(name string, args ...string) *exec.Cmd {
		args = slices.Concat(user, []string{filepath.Join(filepath.Dir(found[0]), name)}, args)
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir, cmd.Env = data, append(cmd.Environ(), "PGDATA="+data)
		return cmd
	}
	run(t, command("initdb", "--no-sync", "--auth=trust", "--username=test", "--encoding=UTF8", "--locale=C"))
	port, err := machine.ReservePort()
	check(t, err)
	t.Cleanup(func() { check(t, port.Release()) })
	process, log := start(t, command("postgres", "-F", "-h", "127.0.0.1", "-p", fmt.Sprint(port.Number), "-k", ""))
	daemontest.Until(t, time.Minute, "Postgres is ready", process.Done(), func() bool {
		return strings.Contains(log.String(), "ready to accept connections")
	})
	addresses := map[string]object{}
	for _, name := range databases {
		run(t, command("createdb", "-h", "127.0.0.1", "-p", fmt.Sprint(port.Number), "-U", "test", name))
		addresses[name] = object{"host": "127.0.0.1", "port": port.Number, "user": "test", "password": "", "database": name}
	}
	return addresses
}
