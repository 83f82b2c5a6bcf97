package detect

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/scope"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/registry"
)

// keySessions runs the key checkers of a connector with the table d.t.
type keySessions struct {
	t        *testing.T
	tracker  *schema.Tracker
	marks    *mark.Recorder
	observer *Observer
	encoder  *format.Encoder
	level4   bool
	*keyChecker
}

// newKeySessions creates the table, and writes a row.
func newKeySessions(t *testing.T, properties ...string) *keySessions {
	t.Helper()
	return (&keySessions{t: t, tracker: schema.New()}).begin(properties...)
}

func (s *keySessions) begin(properties ...string) *keySessions {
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
	s.marks = cmp.Or(s.marks, mark.NewRecorder(mark.Config{
		Scope: scope.New(&cfg), Logger: zap.NewNop(), Position: func() string { return "" }, HasLevel5: func() bool { return !s.level4 },
	}))
	s.observer = New(s.t.Context(), Config{Marks: s.marks})
	opened := cfg.Format
	if err := config.OpenRegistries(s.t.Context(), &opened, nil); err != nil {
		s.t.Fatal(err)
	}
	if s.encoder, err = format.NewEncoder(opened); err != nil {
		s.t.Fatal(err)
	}
	if err := s.observer.Begin(s.t.Context(), Session{Connector: &cfg, Encoder: s.encoder}); err != nil {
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
	s.check(t)
	if s.marks.Len() != want {
		s.t.Errorf("got the marks %v, want %d", s.marks.List(), want)
	}
}

func (s *keySessions) readNote() string {
	return s.marks.ReadNote(note.KeyFormat.Of(mark.Output{Table: s.table().ID}).Name)
}

// The two key formats of d.t8690 have the same digest of 16 bits.
func TestKeyChecker_DigestCollision(t *testing.T) {
	s := newKeySessions(t, "key.converter.schemas.enable", "true")
	changes, err := s.tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t8690 (id INT PRIMARY KEY, v INT)"})
	if err != nil {
		t.Fatal(err)
	}
	table := changes[0].Table
	s.expectRow(table, 0)
	before := s.describe(table, mark.Output{Table: table.ID})
	s.restart()
	if after := s.describe(table, mark.Output{Table: table.ID}); before.Keys[:4] != after.Keys[:4] {
		t.Fatalf("the digests %s and %s no longer collide; choose another table name", before.Keys, after.Keys)
	}
	s.expectRow(table, 1)
}

func TestKeyChecker_Upgrade(t *testing.T) {
	for want, edit := range [][]string{nil, {"key.converter.schemas.enable", "true"}} {
		s := (&keySessions{t: t, tracker: schema.New(), level4: true}).begin()
		if got := s.readNote(); got != "1608 2a9c" {
			t.Errorf("got the note %q at level 4, want that of release 0.4", got)
		}
		before := s.table()
		s.apply("ALTER TABLE t RENAME COLUMN id TO k")
		s.level4 = false
		s.restart(edit...)
		s.expectRow(s.table(), want)
		if !strings.HasPrefix(s.readNote(), "1:1608") || len(s.readNote()) < 128 {
			t.Errorf("got the note %q at level 5, want a version and full digests", s.readNote())
		}
		if edit == nil {
			s.expectRow(before, 0) // a replay
		}
	}
}

func TestKeyChecker_NewRegistry(t *testing.T) {
	const (
		avro       = "io.confluent.connect.avro.AvroConverter"
		jsonSchema = "io.confluent.connect.json.JsonSchemaConverter"
		protobuf   = "io.confluent.connect.protobuf.ProtobufConverter"
		contract   = "{topic: c, table: d.t, key: [k], fields: [{name: k, type: int64, from: v}]}"
	)
	var requests atomic.Int64
	// startRegistry returns the URL of a registry that has used some ids.
	startRegistry := func(used int) string {
		memory := registry.NewMemory()
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			memory.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		for range used {
			body := strings.NewReader(`{"schema": "\"int\""}`)
			memory.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/subjects/other/versions", body))
		}
		return server.URL
	}
	for _, converter := range []string{avro, jsonSchema, protobuf} {
		for _, output := range [][]string{nil, {"table.include.list", "d.other", "cdcd.contracts", contract}} {
			in := func(url string) []string {
				return append([]string{"key.converter", converter, "key.converter.schema.registry.url", url}, output...)
			}
			s := newKeySessions(t, in(startRegistry(0))...)
			for _, step := range []struct{ used, want int }{{0, 0}, {1, 1}} {
				s.restart(in(startRegistry(step.used))...)
				if _, err := s.encoder.Plan(s.table()); err != nil {
					t.Fatal(err)
				}
				before := requests.Load()
				s.expectRow(s.table(), step.want)
				if requests.Load() != before {
					t.Errorf("%s %q: the check has requested a schema that the plan does not use", converter, output)
				}
			}
		}
	}
}

func TestKeyChecker_OtherSampleVersion(t *testing.T) {
	s := newKeySessions(t)
	stored := note.KeyFormat.Of(mark.Output{Table: s.table().ID})
	other := stored.Get(s.marks)
	other.Sample, other.Current.Keys = sampleVersion+1, digest("another sample row")
	stored.Set(s.marks, other)
	s.expectRow(s.table(), 0)
	s.restart("key.converter.schemas.enable", "true")
	s.expectRow(s.table(), 1)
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

func TestKeyChecker_EditOfMarkedTopic(t *testing.T) {
	for cause, want := range map[string]int{"": 0, "a reset": 2, frozen.Withheld: 1} {
		s := newKeySessions(t)
		s.restart("message.key.columns", "d.t:v")
		if cause != "" {
			s.marks.Add(mark.Of(mark.Skipped, s.table().ID), cause)
		}
		s.checkMarked(s.table())
		if s.marks.Len() != want {
			t.Errorf("%q: got the marks %v, want %d", cause, s.marks.List(), want)
		}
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
		s.restart(slices.Concat(base, edit)...)
		if statement != "" {
			s.apply(statement)
		}
		s.check(s.table())
		if (s.marks.Len() > 0) != want {
			t.Errorf("%q %q: got the marks %v", statement, edit, s.marks.List())
		}
		return s.readNote()
	}
	if got := f(false, ""); got != "1:1608e0c45f7322d38a4d6329ec9fa897149fc157d39374d87896d2b849682c25 2a9c46f08c9ea546a1c690a4e9965afc309a9481f345118fd3dab234f25a63e7" {
		t.Errorf("the stored note has changed to %q; increment sampleVersion, or an upgrade marks every topic", got)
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
