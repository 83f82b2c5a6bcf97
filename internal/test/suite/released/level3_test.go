package released_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/released"
)

// readArchives verifies and reads the binlog archives of a daemon that is not running.
func readArchives(t *testing.T, d *daemontest.Daemon, connectors []string) map[string][]byte {
	t.Helper()
	all, s := map[string][]byte{}, &stages{t: t, d: d}
	for _, name := range connectors {
		file, result := filepath.Join(d.Dir, "connectors.d", name+".json"), filepath.Join(t.TempDir(), "binlog")
		s.command("archive", "verify", "--connector", name, "--file", file)
		s.command("archive", "cat", "--connector", name, "--file", file, "--result-file", result)
		binlog, err := os.ReadFile(result)
		if err != nil {
			t.Fatal(err)
		}
		all[name] = binlog
	}
	return all
}

// TestStored_BinlogArchive verifies each release's segments with the key in its data directory,
// and requires the same binlog as the release's own cdcd archive cat.
func TestStored_BinlogArchive(t *testing.T) {
	forEachReleaseSince(t, released.V03, func(t *testing.T, release released.Release) {
		t.Helper()
		k := unpacked(t, release, "archived")
		d := k.daemon(t)
		d.Use(binary(t)) // built before a command's timeout starts
		if diff := cmp.Diff(k.Archives, readArchives(t, d, []string{"mysql", "maria"})); diff != "" {
			t.Errorf("the archives differ (-want +got):\n%s", diff)
		}
	})
}

// TestStored_Level3Fields checks that the data of release 0.3 contains every field of level 3, so
// that TestStored compares them.
func TestStored_Level3Fields(t *testing.T) {
	const offset = "/offset/"
	for archive, fields := range map[string][]string{
		"features": {
			offset + "keys", offset + "contract_revision", offset + "dead_letters", offset + "snapshot/views/window",
			offset + "split/checksum", offset + "split/contract_rows", offset + "signals/handled", offset + "signals/conditions",
			offset + "signals/backfill/contract", offset + "signals/tables/contract", offset + "signals/tables/condition",
			offset + "signals/blocking/contract", offset + "signals/blocking/tables/condition",
			"/tables/definition/lists", "/tables/definition/contracts",
		},
		"pulsar": {offset + "message_epoch", offset + "marks", offset + "snapshot/replay"},
	} {
		requireFields(t, released.V03, archive, fields)
	}
}

// requireFields checks that some connector of an archive has each field, in raft or in its state topic.
func requireFields(t *testing.T, release released.Release, archive string, fields []string) {
	t.Helper()
	k := unpacked(t, release, archive)
	var stored []any
	for name, c := range k.State.Connectors {
		stored = append(stored, c)
		if record, ok := k.Topics[name].State.(map[string]any); ok {
			stored = append(stored, map[string]any{"offset": record["state"]})
		}
	}
	text, err := json.Marshal(stored)
	if err != nil {
		t.Fatal(err)
	}
	paths := fieldPaths("", string(text))
	for _, field := range fields {
		if !slices.Contains(paths, field) {
			t.Errorf("the archive %s has no field %s", archive, field)
		}
	}
}
