package binlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/archive"
)

// memoryChain collects the output of a recorder.
type memoryChain struct {
	discard bool
	events  []archive.Event
	ends    []event.Position // the boundaries after groups
}

func (m *memoryChain) SetFile(archive.File) {}
func (m *memoryChain) Due() time.Time       { return time.Time{} }
func (m *memoryChain) Flush() error         { return nil }

func (m *memoryChain) Append(e archive.Event) error {
	if !m.discard {
		e.Data = slices.Clone(e.Data)
		m.events = append(m.events, e)
	}
	return nil
}

func (m *memoryChain) Mark(end *event.Position, committedMicros int64) {
	if !m.discard && committedMicros != 0 {
		m.ends = append(m.ends, *end)
	}
}

func (h *history) recordConfig() Config {
	return Config{Flavor: h.flavor, Server: "srv", Capture: captured, Queries: true, Tags: []string{"a"}, Start: event.Position{
		Flavor: h.flavor, Server: "srv", File: testFile, Offset: h.starts[0].pos, GTIDs: event.GTIDText(""),
	}}
}

// dumpedEvents precedes events with the rotate event that begins a dump.
func dumpedEvents(start event.Position, raws [][]byte) *fakeStream {
	return &fakeStream{raws: append([][]byte{rawEvent(typeRotate, flagArtificial, rotateBody(start.File, start.Offset))}, raws...), err: io.EOF}
}

func tailerOn(t testing.TB, cfg Config, s Stream) *Tailer {
	t.Helper()
	tailer := newTailer(cfg.withDefaults())
	r, err := newReader(tailer.readerConfig(), s, cfg.Start)
	if err != nil {
		t.Fatal(err)
	}
	tailer.reader, tailer.fromFiles = r, true
	t.Cleanup(func() { _ = tailer.Close() })
	return tailer
}

func recordEvents(t testing.TB, cfg Config, raws [][]byte, w chainWriter) error {
	t.Helper()
	if err := newRecorder(tailerOn(t, cfg, dumpedEvents(cfg.Start, raws)), w, nil).run(t.Context()); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}

// uncapturedValue occurs only in events that the recorder must drop.
const uncapturedValue = "uncaptured"

func (h *history) rowsQuery(text string) *history {
	if h.flavor == event.MariaDB {
		return h.add(typeMariaAnnotateRows, 0, []byte(text))
	}
	return h.add(typeRowsQuery, flagIgnorable, append([]byte{0}, text...))
}

func (h *history) insertUncaptured() *history {
	return h.rowsQuery(uncapturedValue).tableMap(2, "skip").rows(typeWriteRows, 2, testRow{1, uncapturedValue})
}

// mixedStatement changes a captured table, and ends with the rows of an uncaptured one.
func (h *history) mixedStatement() *history {
	unfinished := rowsBody(typeWriteRows, 1, testRow{7, secret})
	unfinished[6] = 0
	return h.rowsQuery("UPDATE mixed /*a='1'*/").tableMap(2, "skip").tableMap(1, "t").
		add(typeWriteRows, 0, unfinished).rows(typeWriteRows, 2, testRow{1, uncapturedValue})
}

// recordHazards returns histories that a reader accepts.
func recordHazards() map[string]*history {
	const create, id = "CREATE TABLE n (id INT NOT NULL, s VARCHAR(20)) CHARSET utf8mb4", " X'67',X'62',1"
	mysql := func() *history { return mysqlHistory(withChecksums).gtid(1).begin() }
	maria := func() *history { return mariaHistory(withChecksums).mariaGTID(0, 1, 0) }
	rows := func(number uint64, value string) []byte {
		return rawEvent(typeWriteRowsV1, 0, rowsBody(typeWriteRowsV1, number, slices.Repeat([]testRow{{1, value}}, 9)...))
	}
	far := &history{flavor: event.MySQL, file: testFile, pos: 1<<32 - 150}
	changing := mysql().insert("t", 1).xid()
	for i, checksums := range []bool{false, true} {
		changing.rotate(fmt.Sprint("binlog.", 999999+i)).checksums = checksums
		format := formatBody(event.MySQL, checksums)
		changing.add(typeFormatDescription, 0, slices.Insert(format, len(format)-5, make([]byte, i+1)...)).
			gtid(uint64(2 + i)).begin().mixedStatement().xid()
	}
	large := group().begin().rowsQuery(strings.Repeat("q", maxBorrowedEvent)).tableMap(1, "t").
		rows(typeWriteRows, 1, slices.Repeat([]testRow{{1, secret}}, 30_000)...).insertUncaptured().xid()
	return map[string]*history{
		"statement end is dropped": mysql().mixedStatement().insert("t", 2).xid(),
		"only the table map is kept": mysql().rowsQuery("q /*a='1'*/").tableMap(1, "t").tableMap(2, "skip").
			rows(typeWriteRows, 2, testRow{1, uncapturedValue}).insert("t", 1).xid(),
		"inherited query": mysql().rowsQuery("first").insert("t", 1).rowsQuery("second /*a='2'*/").insert("skip", 1).
			query("SAVEPOINT `s`").insert("t", 2).insertUncaptured().query("SAVEPOINT `s`").xid().gtid(2).begin().insert("t", 3).xid(),
		"table id reused": mysql().insertUncaptured().xid().gtid(2).query("RENAME TABLE skip TO n, t TO skip").
			gtid(3).begin().tableMap(2, "n").rows(typeWriteRows, 2, testRow{1, secret}).insertUncaptured().xid().
			rotate("binlog.000002").format().gtid(4).begin().tableMap(2, "u").rows(typeWriteRows, 2, testRow{2, secret}).xid(),
		"COMMIT and ROLLBACK": mysql().insert("m", 1).query("COMMIT").gtid(2).query("/* c */ begin").query("SAVEPOINT `s`").
			insert("t", 1).query("ROLLBACK TO `s`").query("rollback work to s").insertUncaptured().query("ROLLBACK"),
		"MySQL XA": mysqlHistory().gtid(1).query("XA START"+id).mixedStatement().query("XA END"+id).xaPrepare(0).
			gtid(2).query("XA COMMIT"+id).gtid(3).query("XA START"+id).insert("t", 1).query("XA END" + id).xaPrepare(1),
		"MariaDB XA": mariaHistory().mariaGTID(0, 1, 64).mixedStatement().query("XA END"+id).xaPrepare(0).
			mariaGTID(0, 2, 128).query("XA ROLLBACK" + id),
		"MySQL CREATE SELECT":   mysql().rowsQuery("q").query(create+" START TRANSACTION").insert("n", 1).xid(),
		"MariaDB CREATE SELECT": maria().query(create).insert("n", 1).xid(),
		"two-phase ALTER":       mariaHistory().mariaAlter(1, 2).query("ALTER TABLE t DROP s").mariaAlter(2, 4).queryCompressed("ALTER TABLE t DROP s"),
		"no GTID events":        mysqlHistory().begin().mixedStatement().xid().query(create).begin().insert("n", 1).query("COMMIT"),
		"no log_pos":            maria().noPositions(func(h *history) { h.insertUncaptured().mixedStatement().insert("t", 1) }).xid(),
		"past 4 GiB": far.artificial(typeFormatDescription, formatBody(event.MySQL, false)).
			gtid(1).begin().insertUncaptured().mixedStatement().xid().gtid(2).begin().insert("t", 1).xid(),
		"large MySQL GTIDs":   mysqlHistory().gtid(1 << 33).begin().xid().tagged(1 << 34).begin().xid(),
		"large MariaDB GTIDs": mariaHistory().mariaGTID(3, 1<<63, 0).insert("t", 1).xid(),
		"changing formats":    changing,
		"stripped checksums":  mysqlHistory(withStripped).gtid(1).begin().insertUncaptured().mixedStatement().xid(),
		"crash": mysql().insert("t", 1).insertUncaptured().crash("binlog.000002").artificial(typeRotate, rotateBody("binlog.000002", 4)).
			format().gtid(2).begin().insert("t", 2).xid(),
		"heartbeats": mysql().heartbeat().insert("t", 1).xid().heartbeat().heartbeat().gtid(9).begin().xid(),
		"payloads": mysqlHistory(withChecksums).gtid(1).payload(compressionZstd, large).
			gtid(2).payload(compressionNone, group().begin().insertUncaptured().xid()).
			gtid(3).payload(compressionZstd, group().begin().mixedStatement().rowsQuery("q").insert("skip", 1).insert("t", 1).xid()),
		"compressed rows": maria().tableMap(2, "skip").rows(typeMariaWriteRowsZ1, 2, testRow{1, uncapturedValue}).
			tableMap(1, "t").rows(typeMariaWriteRowsZ2, 1, testRow{1, secret}).xid(),
		"fragments": maria().rowsQuery("q /*a='1'*/").tableMap(1, "t").tableMap(2, "skip").inPieces(64, rows(2, uncapturedValue)).
			tableMap(1, "t").inPieces(64, rows(1, secret)).xid(),
	}
}

func TestRecord_BoundariesAndFilter(t *testing.T) {
	for name, h := range recordHazards() {
		cfg, chain := h.recordConfig(), &memoryChain{}
		if err := recordEvents(t, cfg, h.raws, chain); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		var got, want []string
		for _, p := range chain.ends {
			got = append(got, fmt.Sprint(p.File, p.Offset, " ", p.GTIDs))
		}
		cfg.Tables = testTables(t)
		for r := tailerOn(t, cfg, dumpedEvents(cfg.Start, h.raws)).reader; ; {
			item, err := r.next(t.Context())
			if errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if c, ok := item.(event.Commit); ok {
				want = append(want, fmt.Sprint(c.Position.File, c.Position.Offset, " ", c.Position.GTIDs))
			}
		}
		same(t, name, got, want...)
		for _, e := range chain.events {
			if kind := eventType(e.Data[4]); bytes.Contains(e.Data, []byte(uncapturedValue)) || bytes.Contains(e.Data, []byte("\x04skip")) ||
				kind == typeHeartbeat || kind == typeTransactionPayload {
				t.Errorf("%s: kept the event of type %d at %d", name, kind, e.Start)
			}
		}
	}
}

func TestRecord_KeepsWhatStopsAConnector(t *testing.T) {
	h := mysqlHistory(withChecksums).gtid(1).add(typeIncident, 0, le(3, 1)).
		gtid(2).begin().query("UPDATE t SET s = 1").xid().
		gtid(3).query("ALTER TABLE t FROBNICATE").
		gtid(4).add(99, 0, nil).
		gtid(5).begin().add(typeTableMap, 0, le(3, 1)).rows(typeWriteRows, 8).add(typeQuery, 0, nil).add(99, 0, nil).xid()
	chain := &memoryChain{}
	if err := recordEvents(t, h.recordConfig(), h.raws, chain); err != nil || len(chain.events) != 1+len(h.raws) {
		t.Fatalf("kept %d of %d events: %v", len(chain.events), 1+len(h.raws), err)
	}
	var got []string
	for _, p := range chain.ends {
		got = append(got, h.describe(p.File, p.Offset)+" "+short(p.GTIDs.String()))
	}
	same(t, "boundaries", got, "@3 U:1", "@7 U:1-2", "@9 U:1-3", "@11 U:1-4", "@18 U:1-5")
}

func TestRecord_VerifiesDroppedEvents(t *testing.T) {
	h := mysqlHistory(withChecksums).gtid(1).begin().insertUncaptured().xid()
	h.raws[5][headerSize+14]++
	chain := &memoryChain{}
	if err := recordEvents(t, h.recordConfig(), h.raws, chain); !errors.Is(err, errChecksum) || len(chain.ends) > 0 {
		t.Errorf("got %d transactions and %v, want a checksum error", len(chain.ends), err)
	}
}

func TestRecord_NoAllocationPerEvent(t *testing.T) {
	h := mysqlHistory(withChecksums).anonymous().begin().insertUncaptured().query("SAVEPOINT `s`").mixedStatement().query("COMMIT").
		anonymous().query("XA COMMIT X'67',X'62',1").anonymous().payload(compressionZstd, group().begin().mixedStatement().xid())
	c := newRecorder(tailerOn(t, h.recordConfig(), &fakeStream{}), &memoryChain{discard: true}, nil)
	record := func(raws [][]byte) {
		for _, raw := range raws {
			if err := c.recordEvent(t.Context(), raw, false); err != nil {
				t.Fatal(err)
			}
		}
	}
	record(h.raws)
	// Under the race detector, zstd's sync.Pool drops items at random.
	var counts []float64
	for range 50 {
		counts = append(counts, testing.AllocsPerRun(1, func() { record(h.raws[1:]) }))
	}
	if n := slices.Min(counts); n > 0 {
		t.Errorf("%v allocations for three transactions", n)
	}
}
