package verify

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/spill"
)

func TestIdentifyConfig_IgnoresOnlyListedProperties(t *testing.T) {
	base := property.Map{"topic.prefix": "p"}
	identity := IdentifyConfig(property.Key{}, base, nil)
	for name, keeps := range map[string]bool{
		"cdcd.snapshot.max.rows.per.second": true, "cdcd.snapshot.max.bytes.per.second": true, "cdcd.repair.max.deletes": true,
		"topic.prefix": false, "database.user": false, "cdcd.repair.exclude.list": false, "cdcd.snapshot.keys.as.streamed": false, "a.later.property": false,
	} {
		edited := maps.Clone(base)
		edited[name] = "5"
		if got := IdentifyConfig(property.Key{}, edited, nil) == identity; got != keeps || edited[name] == "" {
			t.Errorf("an edit of %s keeps the identity: %t", name, got)
		}
	}
	if IdentifyConfig(property.Key{}, base, property.Map{"value.converter": "c"}) == identity {
		t.Error("an edit of the worker keeps the identity")
	}
}

// describeType returns the names, tags and types of all stored fields.
func describeType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Map:
		return "map[" + describeType(t.Key()) + "]" + describeType(t.Elem())
	case reflect.Slice, reflect.Array, reflect.Pointer:
		return t.Kind().String() + " of " + describeType(t.Elem())
	case reflect.Struct:
		var fields []string
		for f := range t.Fields() {
			if f.IsExported() {
				fields = append(fields, fmt.Sprint(f.Name, " ", f.Tag, " ", describeType(f.Type)))
			}
		}
		return "{" + strings.Join(fields, "; ") + "}"
	}
	return t.Kind().String()
}

// describeState returns the structure of the checkpointed state, and the numbers that entries contain.
func describeState() string {
	columns, tuples := rows.Key{1, byte(event.String), 2, 1, 'a'}.Values()
	return fmt.Sprintf("%s%s%v %v %d %d", describeType(reflect.TypeFor[scanState]()), describeType(reflect.TypeFor[findingsState]()), columns, tuples,
		[]compare.Kind{compare.Live, compare.Deleted, compare.Truncate, compare.Foreign, compare.Unreadable, compare.Keyless, compare.Revealing},
		[]event.Kind{event.Null, event.Int, event.Decimal, event.Enum, event.Date, event.Datetime, event.String, event.Binary, event.Vector})
}

func addSampleEntries(t *testing.T, s *spill.Sorter) {
	t.Helper()
	w := entryWriter{Sorter: s}
	r := row{rowDigest: rowDigest{ends: 1, values: [2]uint64{2, 3}, slots: [2]compare.Slot{7, 8}, lookup: []byte{4, 0}}, key: keyHash{5}, snapshotKey: keyHash{6}}
	last := recordDigest{Location: Location{9, 10}, encoding: 11, value: 12, size: 13, kind: compare.Deleted}
	c := candidate{key: r.key, hasRow: true, row: r.rowDigest, last: []recordDigest{last}, write: (&write{14, []byte{15}, []byte{16}}).append(nil)}
	check(t, errors.Join(w.writeRow(&r), w.writeRecord(r.key, &last), w.write(c.append(nil))))
}

func listEntries(t *testing.T, s *spill.Sorter) (entries [][]byte) {
	t.Helper()
	check(t, spill.Merge(t.Context(), func(entry []byte) error {
		entries = append(entries, bytes.Clone(entry))
		return nil
	}, s))
	return entries
}

// The test records the files of a new version. Those of an existing one must never change.
func TestCheckpointVersion_ChangesWithFormat(t *testing.T) {
	recorded, dir := fmt.Sprint("testdata/checkpoint-", checkpointVersion), t.TempDir()
	path := filepath.Join(dir, "sample")
	if err := os.CopyFS(dir, os.DirFS(recorded)); errors.Is(err, fs.ErrNotExist) {
		s, _, err := spill.Open(path, "identity", 1<<10, nil)
		check(t, err)
		defer s.Close()
		addSampleEntries(t, s)
		check(t, errors.Join(s.Checkpoint(describeState()), os.CopyFS(recorded, os.DirFS(dir))))
		t.Fatalf("recorded %s; commit it, and delete that of the previous version", recorded)
	}
	var state string
	old, resumed, err := spill.Open(path, "identity", 1<<10, &state)
	check(t, err)
	defer old.Close()
	current := spill.New(dir, 1<<10)
	defer current.Close()
	addSampleEntries(t, current)
	if !resumed || state != describeState() || !slices.EqualFunc(listEntries(t, old), listEntries(t, current), bytes.Equal) {
		t.Errorf("the work files have changed; raise checkpointVersion\nrecorded state: %s\ncurrent state:  %s", state, describeState())
	}
}
