package binlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"testing"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/schema"
)

// inferredTables accepts every statement, and derives each definition from its table map.
type inferredTables struct{ *schema.Tracker }

func (inferredTables) Follow(schema.DDL) ([]schema.Change, error) { return []schema.Change{{}}, nil }

func (inferredTables) Resolve(m *schema.TableMap) (*schema.Table, error) { return tableLike(m), nil }

// printItems returns all fields of a reader's items except heartbeats, and its error.
func printItems(t *testing.T, r *reader) (lines []string) {
	t.Helper()
	for {
		item, err := r.next(t.Context())
		if errors.Is(err, io.EOF) {
			return lines
		} else if err != nil {
			return append(lines, err.Error())
		}
		var fields any = item
		switch i := item.(type) {
		case event.Heartbeat:
			continue
		case *event.Rows:
			fields = []any{i.Meta, i.Table.ID, i.Op, i.Size, i.Reader.(*rowsReader).header.images}
		}
		text, err := json.Marshal(fields)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintf("%T %s", item, text))
	}
}

// expectRoundTrip compares the items of a dump with those of its archive.
func expectRoundTrip(t *testing.T, name string, cfg Config, raws [][]byte, segmentBytes int) {
	t.Helper()
	cfg.Tables = inferredTables{schema.New()}
	a := openRecordArchive(t, segmentBytes)
	w := a.NewWriter(t.Context(), archive.WriterConfig{Number: 1, Start: cfg.Start})
	if err := errors.Join(recordEvents(t, cfg, raws, w), w.Flush(), w.Close()); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	from := cfg.Start
	from.GTIDs = nil // some binlogs have no GTID events
	cursor, err := a.Read(t.Context(), from)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	defer cursor.Close()
	archived, err := newArchiveReader(tailerOn(t, cfg, &fakeStream{}).readerConfig(), cursor, cfg.Start)
	if err != nil {
		t.Fatal(err)
	}
	same(t, name, printItems(t, archived), printItems(t, tailerOn(t, cfg, dumpedEvents(cfg.Start, raws)).reader)...)
}

func TestRecord_RoundTripHazards(t *testing.T) {
	t.Parallel()
	for name, h := range recordHazards() {
		expectRoundTrip(t, name, h.recordConfig(), h.raws, 1)
	}
}

func TestRecord_RoundTripFixtures(t *testing.T) {
	t.Parallel()
	half := func(id schema.ID) bool { return crc32.ChecksumIEEE([]byte(id.Name))%2 == 0 }
	filters := []func(schema.ID) bool{
		func(schema.ID) bool { return true }, half, func(id schema.ID) bool { return !half(id) }, captureNothing,
	}
	for n, file := range append(recordedFiles(t), recorded{"mariadb_types", readEvents(t, "testdata/mariadb_types.binlog")}) {
		cfg := newHistory(file.events[0].flavor).recordConfig()
		var raws [][]byte
		for _, e := range file.events {
			raws = append(raws, e.raw)
			if e.header.Type == typeAnonymousGTID {
				cfg.Start.GTIDs = nil
			}
		}
		for i, filter := range filters {
			cfg.Capture = filter
			if i == n%3 || os.Getenv("CDCD_TEST_ALL") != "" {
				expectRoundTrip(t, fmt.Sprint(file.name, ", filter ", i), cfg, raws, 512<<i)
			}
		}
	}
}

func TestRecord_RoundTripEncryptedDump(t *testing.T) {
	data, err := os.ReadFile("testdata/mariadb_encrypted.dump")
	if err != nil {
		t.Fatal(err)
	}
	cfg := mariaHistory().recordConfig()
	cfg.Start.File, cfg.Capture = "binlog.000002", func(schema.ID) bool { return true }
	expectRoundTrip(t, "dump", cfg, cutEvents(data)[1:], 1)
}
