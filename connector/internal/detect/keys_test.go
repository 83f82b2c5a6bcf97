package detect

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/scope"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
)

// keySessions runs the key checkers of a connector with the table d.t.
type keySessions struct {
	t        *testing.T
	tracker  *schema.Tracker
	marks    *mark.Recorder
	observer *Observer
	*keyChecker
}

// newKeySessions creates the table, and writes a row.
func newKeySessions(t *testing.T, properties ...string) *keySessions {
	t.Helper()
	s := &keySessions{t: t, tracker: schema.New()}
	s.restart(properties...)
	s.apply("CREATE TABLE t (id INT, at DATETIME(6), v INT NOT NULL UNIQUE, w INT NOT NULL UNIQUE, PRIMARY KEY (id, at))")
	s.check(s.table())
	return s
}

func (s *keySessions) table() *schema.Table {
	return s.tracker.Table(schema.ID{Database: "d", Name: "t"})
}

func (s *keySessions) restart(properties ...string) {
	plain := []string{"key.converter", "org.apache.kafka.connect.json.JsonConverter", "key.converter.schemas.enable", "false"}
	cfg, _, err := config.Parse("shop", configtest.Shop(slices.Concat(plain, properties)...))
	if err != nil {
		s.t.Fatal(err)
	}
	s.marks = cmp.Or(s.marks, mark.NewRecorder(mark.Config{Scope: scope.New(&cfg), Logger: zap.NewNop(), Position: func() string { return "" }}))
	s.observer = New(s.t.Context(), Config{Marks: s.marks})
	if err := s.observer.Begin(s.t.Context(), Session{Connector: &cfg}); err != nil {
		s.t.Fatal(err)
	}
	s.keyChecker = s.observer.keys
}

func (s *keySessions) apply(statement string) {
	before := s.table()
	if _, err := s.tracker.Apply(schema.DDL{Database: "d", Statement: statement}); err != nil {
		s.t.Fatal(err)
	}
	s.follow(s.table().ID, before, s.table())
}

// expectRow writes a row of a table version, and compares the number of marks.
func (s *keySessions) expectRow(t *schema.Table, want int) {
	s.t.Helper()
	if s.check(t); s.marks.Len() != want {
		s.t.Errorf("got the marks %v, want %d", s.marks.List(), want)
	}
}

func TestKeyChecker_ForgetsDroppedTable(t *testing.T) {
	s := newKeySessions(t)
	s.follow(s.table().ID, s.table(), nil)
	for o := range s.checked.Range {
		t.Errorf("%v remains in memory", o)
	}
}

func TestKeyChecker_ReplayBeforeDDL(t *testing.T) {
	const contract = "{topic: c, table: d.t, key: [k], fields: [{name: k, type: int64, from: [v, renamed]}]}"
	properties := []string{"table.include.list", "d.other", "cdcd.contracts", contract}
	s := newKeySessions(t, properties...)
	before := s.table()
	s.apply("ALTER TABLE t RENAME COLUMN v TO renamed")
	s.expectRow(s.table(), 0)
	s.restart(properties...)
	s.expectRow(before, 0)
	s.restart(append(properties, "key.converter.schemas.enable", "true")...)
	s.expectRow(before, 1)
}

// Only the first row after damage and an edit sets no mark, because a repair may publish it.
func TestKeyChecker_EditAroundDamage(t *testing.T) {
	for steps, want := range map[string]int{
		"restart damage edit": 1, "edit damage": 1, "restart damage row edit": 2, "damage edit": 2,
		"damage clear edit": 1, "restart damage clear edit": 1, "edit damage row clear restart": 1,
	} {
		t.Run(steps, func(t *testing.T) {
			s := newKeySessions(t)
			for step := range strings.FieldsSeq(steps) {
				switch step {
				case "restart":
					s.restart()
				case "edit":
					s.restart("key.converter.schemas.enable", "true")
				case "row":
					s.check(s.table())
				case "damage":
					s.observer.markDamaged(mark.Cause{Reason: mark.Target, Outputs: []mark.Output{{Table: s.table().ID}}}, "deleted")
				case "clear":
					if _, err := s.marks.Clear(t.Context(), mark.Selector{Through: math.MaxInt64}, "repair"); err != nil {
						t.Fatal(err)
					}
				}
			}
			s.expectRow(s.table(), want)
		})
	}
}

func TestKeyChecker_EditAfterNewPosition(t *testing.T) {
	for want, edit := range [][]string{{"key.converter.schemas.enable", "true"}, nil} {
		s := newKeySessions(t)
		s.restart("key.converter.schemas.enable", "true")
		s.adopt(s.tracker.Tables())
		s.restart(edit...)
		s.expectRow(s.table(), want)
	}
}

func TestKeyChecker(t *testing.T) {
	var base []string
	// f writes a row of d.t after an edit and an optional statement, and returns its note.
	f := func(want bool, statement string, edit ...string) string {
		t.Helper()
		s := newKeySessions(t, base...)
		if s.restart(slices.Concat(base, edit)...); statement != "" {
			s.apply(statement)
		}
		if s.check(s.table()); (s.marks.Len() > 0) != want {
			t.Errorf("%q %q: got the marks %v", statement, edit, s.marks.List())
		}
		return s.marks.ReadNote(note.KeyFormat.Of(mark.Output{Table: s.table().ID}).Name)
	}
	if got := f(false, ""); got != "1608 2a9c" {
		t.Errorf("the stored note has changed to %q, so an upgrade would mark every topic", got)
	}
	f(false, "ALTER TABLE t RENAME COLUMN id TO k")
	f(false, "", "value.converter.schemas.enable", "false", "decimal.handling.mode", "string", "message.key.columns", "d.other:v")
	f(false, "", "transforms", "u", "transforms.u.type", "io.debezium.transforms.ExtractNewRecordState")
	f(false, "", "key.converter.schemas.enable", "true", "topic.prefix", "new")
	f(true, "", "key.converter.schemas.enable", "true")
	f(true, "ALTER TABLE t ADD n INT", "message.key.columns", "d.t:v")
	f(true, "", "time.precision.mode", "connect")
	f(true, "", "transforms", "k", "transforms.k.type", "org.apache.kafka.connect.transforms.ExtractField$Key", "transforms.k.field", "id")
	base = append(base, "transforms", "p", "transforms.p.type", "io.debezium.transforms.partitions.PartitionRouting",
		"transforms.p.partition.payload.fields", "change.id", "transforms.p.partition.topic.num", "3")
	f(false, "ALTER TABLE t ADD n INT FIRST")
	f(true, "", "transforms.p.partition.topic.num", "4")
	f(true, "", "transforms.p.partition.payload.fields", "change.v")
	const contract = "{topic: c, table: d.t, key: [k], fields: [{name: k, type: int64, from: %s}]}"
	base = []string{"table.include.list", "d.other", "cdcd.contracts", fmt.Sprintf(contract, "v")}
	f(false, "", "cdcd.contracts", fmt.Sprintf(contract, "[v, renamed]"), "time.precision.mode", "connect")
	f(true, "", "cdcd.contracts", fmt.Sprintf(contract, "w"))
	f(true, "", "key.converter.schemas.enable", "true")
}
