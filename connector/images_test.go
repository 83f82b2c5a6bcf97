package connector

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
)

// imageTable has a column of each kind of default.
const imageTable = `(
	id INT AUTO_INCREMENT PRIMARY KEY,
	i INT DEFAULT -7, u BIGINT UNSIGNED DEFAULT 18446744073709551615, z INT(5) ZEROFILL DEFAULT 12, n INT,
	d DECIMAL(20,4) DEFAULT 1.00005, f DOUBLE DEFAULT 1e3, b BIT(10) DEFAULT b'1000000001', y YEAR DEFAULT 1999,
	s VARCHAR(50) NOT NULL DEFAULT 'it''s \\ "a"\nb', c CHAR(5) DEFAULT 'c', x VARBINARY(9) DEFAULT 'a\0', p BINARY(4) DEFAULT 'p',
	lk VARCHAR(9) DEFAULT 'a\_b', dq VARCHAR(9) DEFAULT "a""b''c", e ENUM('a','b,c') DEFAULT 'b,c', st SET('x','y') DEFAULT 'x,y',
	dt DATETIME(3) DEFAULT '2020-01-02 03:04:05.678', da DATE DEFAULT '2020-01-02', ti TIME(2) DEFAULT '-10:11:12.34',
	ts TIMESTAMP NULL, tn TIMESTAMP NULL DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP,
	t TEXT, bl BLOB, j JSON, fl FLOAT DEFAULT 1.1, f2 FLOAT(7,2) DEFAULT 3.14159, f3 FLOAT DEFAULT 16777217, b1 BIT DEFAULT b'1',
	t1 TINYINT(1) DEFAULT 1, bo BOOL DEFAULT TRUE, la VARCHAR(9) CHARACTER SET latin1 DEFAULT 'é', cp CHAR(9) DEFAULT 'sp  ',
	d2 DECIMAL(5,2) DEFAULT '-9.994', t6 TIME(6) DEFAULT '01:02:03.000004', hx VARBINARY(5) DEFAULT 0x6162, y2 YEAR DEFAULT '70',
	d6 DATETIME(1) DEFAULT '2020-12-31 23:59:59.94', td DATE DEFAULT '20-1-2', sz SMALLINT UNSIGNED ZEROFILL DEFAULT 5,
	ex VARCHAR(20) DEFAULT (CONCAT('e', 'x')), g INT GENERATED ALWAYS AS (n + 1) STORED, v INT GENERATED ALWAYS AS (i + 1) VIRTUAL
)`

// imageChanges are made in each table.
var imageChanges = []string{
	"INSERT INTO %s () VALUES ()",
	"INSERT INTO %s (s, t, j) VALUES ('s', 't', '[1]'), ('s', NULL, '{}')",
	"INSERT INTO %s SET i=3, bl='bl'",
	"REPLACE INTO %s (id, n) VALUES (1, 5)",
	"REPLACE INTO %s (id, n) VALUES (99, 5)",
	"INSERT INTO %s (id, n) VALUES (99, 5) ON DUPLICATE KEY UPDATE s='dup'",
	"UPDATE %s SET i=4, t='new'",
	"UPDATE %s SET n=8, bl=NULL WHERE id=1",
	"UPDATE %s SET id=id+1000 ORDER BY id",
	"DELETE FROM %s",
}

// TestRowImages_Live makes the same changes with full, minimal and NOBLOB images
// in tables of the same definition, which is read from the server or from the
// binlog. What a created row does not say is printed as with full images; of an
// updated row nothing is printed that is not so.
func TestRowImages_Live(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Start(t, v)
			for _, logged := range []bool{false, true} {
				compareImages(t, server, logged)
			}
		})
	}
}

func compareImages(t *testing.T, server *mysqltest.Server, logged bool) {
	t.Helper()
	db := server.Database(t)
	images := []string{"full", "minimal", "noblob"}
	create := func() {
		for _, image := range images {
			server.Exec(t, "USE "+db, "CREATE TABLE "+image+" "+imageTable)
		}
	}
	if !logged {
		create()
	}
	done := follow(t, server, db)
	if logged {
		create()
	}
	for _, image := range images {
		statements := []string{"USE " + db, "SET binlog_row_image=" + image, "SET timestamp=1600000000"}
		for _, s := range imageChanges {
			statements = append(statements, fmt.Sprintf(s, image))
		}
		server.Exec(t, statements...)
	}
	got := done()
	for _, image := range images[1:] {
		if len(got[image]) != len(got["full"]) {
			t.Fatalf("%s: %d changes, not %d", image, len(got[image]), len(got["full"]))
		}
		for i, want := range got["full"] {
			sameFields(t, fmt.Sprintf("%s, logged %v, change %d", image, logged, i), got[image][i], want)
		}
	}
}

// imageChange is what a record says of a row.
type imageChange struct {
	key     string
	op      string
	before  map[string]json.RawMessage
	after   map[string]json.RawMessage
	unknown []string // fields of after
	created bool     // by an INSERT, not by a key that moved
}

// sameFields checks a change against the one with full images.
func sameFields(t *testing.T, what string, got, want imageChange) {
	t.Helper()
	if got.key != want.key || got.op != want.op || (got.after == nil) != (want.after == nil) || (got.before == nil) != (want.before == nil) {
		t.Errorf("%s: %s %s, want %s %s", what, got.op, got.key, want.op, want.key)
	}
	if string(got.before["id"]) != string(want.before["id"]) {
		t.Errorf("%s: key before %s, want %s", what, got.before["id"], want.before["id"])
	}
	if got.created && len(got.unknown) > 0 && !onlyUnknowable(got.unknown) {
		t.Errorf("%s: %v of a created row are unknown", what, got.unknown)
	}
	for name, w := range want.after {
		g := string(got.after[name])
		if slices.Contains(got.unknown, name) {
			if g != "null" && g != `"__debezium_unavailable_value"` && g != `"X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ=="` {
				t.Errorf("%s: %s is %s and unknown", what, name, g)
			}
		} else if g != string(w) {
			t.Errorf("%s: %s is %s, want %s", what, name, g, w)
		}
	}
}

// onlyUnknowable reports whether the definition may leave open what these
// columns have: a FLOAT of many digits, a virtual column, which MariaDB does not
// log, and literals that the server rounds or completes.
func onlyUnknowable(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		return !slices.Contains([]string{"f3", "v", "d6", "td", "y2"}, name)
	})
}

// follow notes where the server's binlog ends; what it returns gives the
// changes of the database since then, by table.
func follow(t *testing.T, server *mysqltest.Server, db string) func() map[string][]imageChange {
	t.Helper()
	ask := open(t, serverConfig(server))
	info, err := ask.Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New(schema.WithFilter(func(id schema.ID) bool { return id.Database == db }))
	if err := schema.Load(t.Context(), ask, tracker); err != nil {
		t.Fatal(err)
	}
	return func() map[string][]imageChange {
		source, err := binlog.Open(t.Context(), binlog.Config{
			Flavor: info.Flavor, Host: server.Host, Port: uint16(server.Port), User: server.User, Password: server.Password,
			ServerID: 7171, Server: info.Position.Server, Start: info.Position, Tables: tracker,
			Capture: func(id schema.ID) bool { return id.Database == db },
		})
		if err != nil {
			t.Fatal(err)
		}
		defer source.Close()
		end, err := ask.Inspect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return imagesUntil(t, source, string(info.Flavor), end.Position)
	}
}

func imagesUntil(t *testing.T, source Source, connector string, end event.Position) map[string][]imageChange {
	t.Helper()
	encoder, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: connector})
	if err != nil {
		t.Fatal(err)
	}
	out := map[string][]imageChange{}
	for {
		item, err := source.Next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		switch i := item.(type) {
		case *event.Rows:
			plan, err := encoder.Plan(i.Table)
			if err != nil {
				t.Fatal(err)
			}
			var b format.Batch
			if _, err := plan.Append(&b, i); err != nil {
				t.Fatalf("%s: %v", i.Table.ID, err)
			}
			for n := range b.Records {
				out[i.Table.ID.Name] = append(out[i.Table.ID.Name], readImage(t, &b, n, i.Op))
			}
		case event.Commit:
			if i.Position.File == end.File && i.Position.Offset >= end.Offset {
				return out
			}
		case event.Heartbeat:
			if i.Position.File == end.File && i.Position.Offset >= end.Offset {
				return out
			}
		}
	}
}

func readImage(t *testing.T, b *format.Batch, n int, op event.Op) imageChange {
	t.Helper()
	var v struct {
		Op            string
		Before, After map[string]json.RawMessage
	}
	if err := json.Unmarshal(b.Value(n), &v); err != nil {
		t.Fatal(err)
	}
	c := imageChange{key: string(b.Key(n)), op: v.Op, before: v.Before, after: v.After, created: op == event.Create}
	for _, h := range pipelinetest.ReadHeaders(b.Records[n].Headers) {
		if h.Name == "cdcd.unavailable" {
			c.unknown = strings.Split(*h.Value, ",")
		}
	}
	return c
}
