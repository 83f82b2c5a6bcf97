package errant

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/position/gtid"
	"cdcd/schema"
)

const (
	replica = "01000000-0000-0000-0000-000000000000"
	primary = "02000000-0000-0000-0000-000000000000"
)

func capturing(name string) func(schema.ID) bool {
	return func(id schema.ID) bool { return id.Name == name }
}

func begin(c *Classifier, server byte, number int) {
	id := &gtid.MySQL{SID: gtid.SID{UUID: [16]byte{server}}, GNO: uint64(number)}
	c.Begin(id, id.String(), int64(number))
}

// write classifies a transaction of the replica that changes tables.
func write(c *Classifier, number int, tables ...string) {
	begin(c, 1, number)
	for _, name := range tables {
		c.AddTable(schema.ID{Database: "d", Name: name})
	}
	c.Commit()
}

func TestClassifier_Statements(t *testing.T) {
	for statement, harmless := range map[string]bool{
		"FLUSH SLOW LOGS": true, "FLUSH PRIVILEGES": true, "ANALYZE TABLE t": true, "OPTIMIZE TABLE t": true, "CREATE USER u": true, "TRUNCATE other": true,
		"TRUNCATE t": false, "ALTER TABLE t ADD c INT": false, "DROP TABLE other": false, "CREATE DATABASE e": false,
		"INSERT INTO other VALUES (1)": false, "SELECT f()": false, "SOMETHING NEW": false,
	} {
		r := Load("", capturing("t"))
		c := r.ForSource(replica)
		begin(&c, 1, 1)
		c.AddStatement(schema.DDL{Database: "d", Statement: statement})
		c.Commit()
		if r.GTIDs().Empty() == harmless || (c.Blocker == "") != harmless {
			t.Errorf("%s: registry %q, blocker %q", statement, r.GTIDs(), c.Blocker)
		}
	}
}

func TestClassifier_OnlyTheReplica(t *testing.T) {
	r := Load("", capturing("t"))
	c := r.ForStream(replica)
	write(&c, 1) // the server is not known to be a replica
	r.SetReplica(replica)
	c = r.ForStream(replica)
	begin(&c, 2, 1)
	c.Commit()
	write(&c, 2, "other")
	write(&c, 3, "other", "t")
	write(&c, 4)
	if got := r.GTIDs().String(); got != replica+":2" {
		t.Errorf("got %s", got)
	}
}

// A rebuilt replica is promoted, and its new transactions arrive through another server.
func TestClassifier_ReusedGTID(t *testing.T) {
	r := Load("", capturing("t"))
	c := r.ForSource(replica)
	write(&c, 1)
	write(&c, 2)
	r.MarkRead(r.GTIDs())
	for server, want := range map[string]bool{replica: true, primary: false} {
		c = r.ForStream(server)
		begin(&c, 1, 1)
		if c.IsRepeated() != want {
			t.Errorf("on %s, IsRepeated is not %v", server, want)
		}
	}
	write(&c, 1, "t")
	if r.Line() != "" {
		t.Errorf("the registry keeps %s", r.Line())
	}
}

// A rebuilt server's transaction under a listed GTID must not renew the entry.
func TestClassifier_KeepsLastCommitTime(t *testing.T) {
	r := Load("", capturing("t"))
	c := r.ForSource(replica)
	write(&c, 1)
	write(&c, 2)
	id := &gtid.MySQL{SID: gtid.SID{UUID: [16]byte{1}}, GNO: 1}
	c.Begin(id, id.String(), 99)
	c.AddTable(schema.ID{Name: "other"})
	c.Commit()
	if last, micros := r.Last(replica); last != replica+":2" || micros != 2 || !strings.Contains(r.Line(), "other") {
		t.Errorf("got %s", r.Line())
	}
}

func TestClassifier_Partial(t *testing.T) {
	r := Load("", capturing("t"))
	c := r.ForSource(replica)
	begin(&c, 1, 1)
	c.MarkPartial()
	c.Commit()
	write(&c, 2)
	if r.GTIDs().String() != replica+":2" {
		t.Errorf("got %s", r.GTIDs())
	}
	begin(&c, 1, 2)
	c.MarkPartial()
	c.AddTable(schema.ID{Name: "t"})
	if r.Line() != "" {
		t.Errorf("after a captured row, the registry keeps %s", r.Line())
	}
}

func TestClassifier_LimitsRateOfStream(t *testing.T) {
	for name, c := range map[string]struct {
		stream bool
		step   int64 // the microseconds between transactions
		want   int
	}{"busy stream": {true, 1, maxRate}, "slow stream": {true, 1e4, maxRate + 1}, "search": {false, 1, maxRate + 1}} {
		r := Load("", capturing("t"))
		r.SetReplica(replica)
		classifier := r.ForSource(replica)
		if c.stream {
			classifier = r.ForStream(replica)
		}
		for i := range maxRate + 1 {
			id := &gtid.MySQL{SID: gtid.SID{UUID: [16]byte{1}}, GNO: uint64(i + 1)}
			classifier.Begin(id, id.String(), int64(i)*c.step)
			classifier.Commit()
		}
		if got := r.GTIDs().String(); got != fmt.Sprint(replica, ":1-", c.want) {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

// The parser of fingerprints, also in older releases, takes a line with five fields for a witness.
func TestRegistry_LineIsOneWord(t *testing.T) {
	const name = "copy 2\u00a02024\u300001 05"
	r := Load("", capturing("t"))
	c := r.ForSource(replica)
	write(&c, 1, name)
	if len(strings.Fields(r.Line())) != 1 || Load(r.Line(), capturing("t")).Line() == "" || Load(r.Line(), capturing(name)).Line() != "" {
		t.Errorf("got %q", r.Line())
	}
}

func TestLoad(t *testing.T) {
	r := Load("", capturing("t"))
	c := r.ForSource(replica)
	write(&c, 1, "line\nbreak")
	for _, plain := range []string{"", "file", "\nwitness", "file\nwitness\n@4"} {
		stored := WithLine(plain, r.Line())
		if got := Load(stored, capturing("t")).Line(); got != r.Line() || WithLine(stored, "") != plain {
			t.Errorf("%q: loaded %q", stored, got)
		}
	}
	if got := Load(r.Line(), capturing("line\nbreak")).Line(); got != "" {
		t.Errorf("after the table was added: %s", got)
	}
	for _, damaged := range []string{"\n=[", strings.Replace(r.Line(), ":1", ":0", 1)} {
		if got := Load(damaged, capturing("t")).Line(); got != "" {
			t.Errorf("%q: loaded %q", damaged, got)
		}
	}
	pos := event.Position{GTIDs: event.GTIDText(replica + ":1-2"), Fingerprint: r.Line()}
	if own, other := Required(pos, replica).GTIDs.String(), Required(pos, primary).GTIDs.String(); own != replica+":1-2" || other != replica+":2" {
		t.Errorf("the replica needs %s, and the primary %s", own, other)
	}
}

func TestRegistry_Limits(t *testing.T) {
	for name, next := range map[string]func(c *Classifier, i int){
		"tables":    func(c *Classifier, i int) { write(c, i, fmt.Sprint("t", i)) },
		"intervals": func(c *Classifier, i int) { write(c, 2*i) },
	} {
		r := Load("", capturing("t"))
		c := r.ForSource(replica)
		for i := range 1000 {
			next(&c, i+1)
		}
		if c.Blocker == "" || r.GTIDs().Empty() || len(r.Line()) > 1000 {
			t.Errorf("%s: blocker %q, line %s", name, c.Blocker, r.Line())
		}
	}
}
