package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/base/redact"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// archiveFixture is a connector file whose node, Kafka and database are unreachable, and a server
// from which the test fills its archive.
type archiveFixture struct {
	t            *testing.T
	server       *mysqltest.Server
	archive      *archive.Archive
	config, file string
	stored       []archive.Header
}

func (f *archiveFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func newArchiveFixture(t *testing.T, class string) *archiveFixture {
	t.Helper()
	f := &archiveFixture{t: t, file: filepath.Join(t.TempDir(), "shop.json")}
	f.config, _ = configured(t)
	f.check(os.WriteFile(f.file, fmt.Appendf(nil, `{"name": "shop", "config": {"connector.class": %q, "topic.prefix": "p",
		"database.hostname": "127.0.0.1", "database.port": "1", "database.server.id": "7", "database.user": "u",
		"cdcd.archive.enabled": "true", "cdcd.archive.store.url": "file://%s", "cdcd.archive.keys": %q,
		"cdcd.archive.segment.ms": "50", "cdcd.archive.segment.bytes": "4096"}}`,
		class, t.TempDir(), base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600))
	cfg, _, err := daemon.FindConnector(t.Context(), f.config, "shop", f.file)
	f.check(err)
	f.archive, err = archive.Open(t.Context(), *cfg.Archive)
	f.check(err)
	return f
}

func (f *archiveFixture) run(line string) (string, error) {
	var out strings.Builder
	err := run(f.t.Context(), append(strings.Fields("archive "+line), "--connector", "shop", "--config", f.config, "--file", f.file), &out, io.Discard)
	return out.String(), err
}

func (f *archiveFixture) wantError(line string, parts ...string) string {
	f.t.Helper()
	out, err := f.run(line)
	says(f.t, line, fmt.Sprint(err), parts...)
	return out
}

func (f *archiveFixture) position() event.Position {
	s, err := source.Dial(f.t.Context(), source.Config{Host: f.server.Host, Port: uint16(f.server.Port), User: f.server.User, Password: redact.NewSecret(f.server.Password), ConnectTimeout: time.Minute})
	f.check(err)
	defer s.Close()
	info, err := s.Inspect(f.t.Context())
	f.check(err)
	return info.Position
}

// awaitCheckpoint waits for the checkpoint event that MariaDB adds to a new binlog file in the
// background. It would otherwise move the end of the binlog at a random time.
func (f *archiveFixture) awaitCheckpoint() {
	if f.server.Flavor != mysqltest.MariaDB {
		return
	}
	db, file := f.server.DB(f.t), f.position().File
	wait.Until(f.t, "MariaDB has written a checkpoint", func() bool {
		const eventType, info = 2, 5
		events, err := mysqltest.Query(f.t.Context(), db, "SHOW BINLOG EVENTS IN '"+file+"'")
		f.check(err)
		last := events[len(events)-1]
		return last[eventType].String == "Binlog_checkpoint" && last[info].String == file
	})
}

// record stores a chain from start to the end of the binlog.
func (f *archiveFixture) record(start event.Position, origin archive.Origin) {
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	end := f.position()
	w := f.archive.NewWriter(ctx, archive.WriterConfig{Number: uint64(len(f.stored)), Origin: origin, Start: start, Stored: func(h archive.Header, _ int64) {
		f.stored = append(f.stored, h)
		if binlog.Reached(h.End.File, h.End.Offset, end) {
			cancel()
		}
	}})
	defer w.Close()
	err := binlog.Record(ctx, binlog.Config{
		Host: f.server.Host, Port: uint16(f.server.Port), User: f.server.User, Password: f.server.Password, ServerID: 77,
		Flavor: start.Flavor, Server: start.Server, Start: start, Capture: func(id schema.ID) bool { return id.String() == "shop.t" },
	}, w, nil)
	if !errors.Is(ctx.Err(), context.Canceled) {
		f.t.Fatal(err)
	}
}

// wantRows compares the ids of the rows that the server's own tool finds in an export.
func (f *archiveFixture) wantRows(flags, want string) {
	f.t.Helper()
	path := filepath.Join(f.t.TempDir(), "out")
	_, err := f.run("cat --result-file " + path + " " + flags)
	f.check(err)
	piped, err := f.run("cat " + flags)
	f.check(err)
	data, err := os.ReadFile(path)
	f.check(err)
	if info, _ := os.Stat(path); info.Mode() != 0o600 || piped != string(data) {
		f.t.Errorf("the file has mode %s and %d bytes, and standard output has %d", info.Mode(), len(data), len(piped))
	}
	for at := uint32(4); int(at) < len(data); {
		logPos := binary.LittleEndian.Uint32(data[at+13:])
		if at += binary.LittleEndian.Uint32(data[at+9:]); at != logPos {
			f.t.Fatalf("the event that ends at %d has log_pos %d", at, logPos)
		}
	}
	printed, err := f.server.Binlog(f.t.Context(), path)
	fetch.Require(f.t, err)
	defer printed.Close()
	text, err := io.ReadAll(printed)
	f.check(err)
	var ids []string
	for _, m := range regexp.MustCompile(`### SET\n### +@1=(\d+)|(?i:warning|error|unknown table)\b.*`).FindAllStringSubmatch(string(text), -1) {
		ids = append(ids, cmp.Or(m[1], m[0]))
	}
	if got := strings.Join(ids, " "); got != want {
		f.t.Errorf("cat %s: got rows %s, want %s", flags, got, want)
	}
}

func TestArchiveCommands(t *testing.T) {
	tier.Slow(t)
	versions, plain := []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB118}, []mysqltest.Version{mysqltest.MySQL80}
	if os.Getenv("CDCD_TEST_ALL") != "" {
		versions, plain = mysqltest.Versions(), append(plain, mysqltest.MySQL56)
	}
	for _, v := range versions {
		t.Run(fmt.Sprint(v), func(t *testing.T) { testArchiveCommands(t, mysqltest.Start(t, v)) })
	}
	for _, v := range plain {
		t.Run(fmt.Sprint(v, " without GTIDs"), func(t *testing.T) {
			testArchiveCommands(t, mysqltest.Start(t, v, mysqltest.Flags("--gtid-mode=OFF")))
		})
	}
}

func testArchiveCommands(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	start := (&archiveFixture{t: t, server: server}).position()
	f := newArchiveFixture(t, map[event.Flavor]string{event.MySQL: "MySql", event.MariaDB: "MariaDb"}[start.Flavor])
	f.server = server
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY, b BLOB)", "CREATE TABLE shop.other (id INT)",
		"CREATE TRIGGER shop.copy AFTER INSERT ON shop.t FOR EACH ROW INSERT INTO shop.other VALUES (99)")
	at, base := []event.Position{start}, time.Now().UTC().Truncate(time.Second)
	for id := 1; id <= 9; id++ {
		noise, seconds := make([]byte, 3000), base.Unix()+int64(60*id)
		_, _ = rand.Read(noise)
		server.Exec(t, fmt.Sprintf("SET timestamp = %d /*!80020 , original_commit_timestamp = %[1]d000000, binlog_transaction_compression = %d */", seconds, id%2),
			fmt.Sprintf("INSERT INTO shop.t VALUES (%d, CONCAT(x'%x', REPEAT('a', 2000)))", id, noise))
		at = append(at, f.position())
		switch id {
		case 2: // each change also starts a file
			server.Exec(t, "SET GLOBAL binlog_checksum = NONE /*M! , GLOBAL log_bin_compress = ON */")
			f.awaitCheckpoint()
		case 5:
			f.record(start, archive.Origin{})
		case 6:
			server.Exec(t, "SET GLOBAL binlog_checksum = CRC32 /*M! , GLOBAL log_bin_compress = OFF */")
			f.awaitCheckpoint()
		}
	}
	f.record(at[4], archive.Origin{})

	offset := func(i int) string { return fmt.Sprint(at[i].File, ":", at[i].Offset) }
	minute := func(i int) string { return base.Add(time.Duration(i) * time.Minute).Format(time.RFC3339) }
	f.wantRows("", "1 2 3 4 5 6 7 8 9")
	f.wantRows("--from "+offset(3)+" --to "+offset(7), "4 5 6 7")
	f.wantRows("--from "+offset(8)+" --to "+offset(9), "9")
	f.wantRows("--from "+minute(2)+" --to "+minute(8), "2 3 4 5 6 7")
	f.wantError("cat --from "+minute(20), "no archived transaction")
	f.wantError("cat --to "+minute(-60), "no archived transaction")
	if start.GTIDs != nil {
		f.wantRows(fmt.Sprint("--from ", at[1].GTIDs, " --to ", at[6].GTIDs), "2 3 4 5 6")
		f.wantError(fmt.Sprint("cat --to ", at[9].GTIDs, "0"), "it ends at")
	}
	f.wantError("cat --from "+minute(-60), "it starts at")
	f.wantError("cat --from "+minute(8)+" --to "+minute(2), "before its start")
	f.wantError("cat --from "+offset(8)+" --to "+offset(2), "before its start")
	f.wantError("cat --to "+offset(9)+"0", "does not contain")
	out, err := f.run("verify")
	f.check(err)
	says(t, "verify", out, f.archive.URL(), offset(0), offset(9), minute(9), f.stored[0].KeyID, "0 gaps", "No problems")

	name := f.stored[1].Name.String()
	segment := strings.TrimPrefix(f.archive.URL(), "file://") + name
	f.check(os.Truncate(segment, 100))
	says(t, "verify", f.wantError("verify", "1 unreadable segment and 1 gap"), name, "truncated")
	f.check(os.Remove(segment))
	out, err = f.run("ls --json")
	var l archiveListing
	f.check(errors.Join(err, json.Unmarshal([]byte(out), &l)))
	if len(l.Ranges) != 2 || len(l.Gaps) != 1 || l.Gaps[0].Segment != name {
		t.Errorf("ls printed %s", out)
	}
	f.wantError("cat --result-file "+f.file+".out", "gap", name)
	if _, err := os.Stat(f.file + ".out"); err == nil {
		t.Error("a failed export left its file")
	}
	f.wantRows("--from "+offset(6), "7 8 9")

	if start.Flavor == event.MariaDB { // a failover loses row 9, and reuses its sequence number
		server.Exec(t, "RESET MASTER", fmt.Sprintf("SET GLOBAL gtid_binlog_state = '%s'", at[8].GTIDs), "SET server_id = 4242",
			"INSERT INTO shop.t VALUES (10, '')", "XA START 'x'", "INSERT INTO shop.t VALUES (11, '')", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'")
		f.record(event.Position{Flavor: start.Flavor, Server: start.Server, GTIDs: at[8].GTIDs}, archive.Origin{Timeline: "promoted", Instance: "replica"})
		f.wantRows(fmt.Sprint("--from ", at[8].GTIDs), "10 11")
		f.wantError(fmt.Sprint("cat --from ", at[6].GTIDs), fmt.Sprint("lacks ", at[9].GTIDs))
	}
}

func TestArchiveCommands_Errors(t *testing.T) {
	f := newArchiveFixture(t, "MySql")
	f.wantError("verify", "is empty")
	f.wantError("cat", "is empty")
	f.wantError("cat --from yesterday", "--from yesterday", "want a time")
	f.wantError("cat --from 2026-12-28", "2026-12-28T00:00:00Z")
	newArchiveFixture(t, "MariaDb").wantError("cat --to 2026-12-28", "as a GTID", "2026-12-28T00:00:00Z")
	f.wantError("cat --to 2026-12-24T10:00:00", "time zone")
	f.wantError("cat --result-file "+f.file, "exists")
	err := run(t.Context(), []string{"archive", "cat", "--connector", "shop", "--config", f.config}, &paper{columns: 80, height: 24}, io.Discard)
	says(t, "cat", fmt.Sprint(err), "terminal")
}

func TestArchiveVerify_StoredPosition(t *testing.T) {
	f := newArchiveFixture(t, "MySql")
	at := func(offset uint64, prepared ...event.Branch) event.Position {
		return event.Position{Flavor: event.MySQL, Server: "a", File: "binlog.000001", Offset: offset, Prepared: prepared}
	}
	w := f.archive.NewWriter(t.Context(), archive.WriterConfig{Number: 1, Start: at(100)})
	w.Mark(new(at(900)), 1_500_000)
	f.check(errors.Join(w.Flush(), w.Close()))
	cfg, err := daemon.LoadConfig(f.config)
	f.check(err)
	var file map[string]json.RawMessage
	data, err := os.ReadFile(f.file)
	f.check(errors.Join(err, json.Unmarshal(data, &file)))
	node := running(t, cfg.ClusterConfig())
	f.check(node.Apply(t.Context(), offsets.PutConnector{Connector: "shop", Config: []byte(file["config"])}))
	const verify = "archive verify --connector shop"
	says(t, verify, does(t, f.config, verify), "from: 1970-01-01T00:00:02Z")
	store := node.Store("shop", 0)
	for _, c := range []struct {
		stored event.Position
		fails  bool
	}{{at(50), true}, {at(100), false}, {at(2000), false}, {at(500, event.Branch{File: "binlog.000001", Offset: 50}), true}} {
		_, err := store.Session(t.Context(), offsets.NoProducer, 0)
		f.check(errors.Join(err, store.Reset(t.Context(), event.State{N: 1, Position: c.stored})))
		_, err = commands(t, f.config, verify)
		if c.fails {
			says(t, verify, fmt.Sprint(err), "binlog.000001:50", "binlog.000001:100")
		} else {
			f.check(err)
		}
	}
}
