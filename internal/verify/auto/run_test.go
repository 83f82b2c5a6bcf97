package auto

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// oneTopic routes every table to the topic "all".
type oneTopic struct{ changeTopics }

func (oneTopic) Topic(*schema.Table, mark.Output) string { return "all" }

func (oneTopic) Traits(*schema.Table, mark.Output) mark.Traits { return mark.Traits{} }

// playStep applies an event to table a, or captures a list of tables.
func playStep(t *testing.T, s *Scheduler, step string) {
	t.Helper()
	a, marks := outputNamed("a"), s.cfg.Marks
	switch step {
	case "begin":
		marks.BeginHistory()
	case "month":
		virtual.Sleep(maxFormerAge)
	case "create-b":
		s.NoteCreated(&schema.Table{ID: outputNamed("b").Table})
	case "distrust":
		marks.Distrust([]mark.Output{a})
	case "equal", "retained", "operator":
		v := repair.Verified{Summary: repair.Summary{Verdict: repair.Equal}, Output: a, Through: math.MaxUint64, StatusOnly: step == "operator"}
		if step == "retained" {
			v.Retained = 5
		}
		s.Record(v)
	case "approve", "approve-some":
		s.update(a, func(r *record) {
			r.Wait = &status.RepairWait{Deletes: map[string]int64{"approve": 2, "approve-some": 3}[step]}
		})
		if _, err := s.Approve(t.Context(), status.ApproveRequest{Repairs: []status.Approval{{Output: a, Deletes: 2}}}); err != nil {
			t.Fatal(err)
		}
	default:
		var tables []*schema.Table
		for _, name := range strings.TrimPrefix(step, "tables=") {
			tables = append(tables, &schema.Table{ID: outputNamed(string(name)).Table})
		}
		marks.SetTables(tables, nil, nil)
		(&surveyor{Scheduler: s}).refresh(time.Now())
	}
}

func TestRecord_KeepsGuardOfMovedKeys(t *testing.T) {
	for found, want := range map[repair.Summary]bool{{Absent: 1}: false, {Retained: 1}: false, {Absent: 1, Retained: 1}: true} {
		s, a := New(Config{Marks: mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop()})}), outputNamed("a")
		playStep(t, s, "tables=a")
		s.cfg.Marks.Put(mark.Mark{Key: mark.Key{Output: a, Reason: mark.Values}, KeyChanged: true})
		if _, err := s.cfg.Marks.Clear(t.Context(), mark.Selector{Through: math.MaxUint64}, mark.Dismissal); err != nil {
			t.Fatal(err)
		}
		found.Verdict = repair.Equal
		s.Record(repair.Verified{Summary: found, Output: a, Through: math.MaxUint64})
		if got := s.cfg.Marks.DismissedMoves(a).Keys; got != want {
			t.Errorf("%+v: got the guard %t, want %t", found, got, want)
		}
	}
}

func TestGuards_CheckOriginOfKeys(t *testing.T) {
	const shared, otherDatabase = "may have shared the topic", "another database"
	limit, _ := repair.ParseLimit(repair.DefaultLimit)
	for steps, want := range map[string]string{
		"tables=a":                                               "",
		"tables=a tables= tables=a":                              "",
		"tables=b tables= tables=a":                              shared,
		"tables=a tables=b tables=a":                             shared,
		"tables=ab tables=a tables= tables=a":                    shared,
		"tables=ab equal tables=a":                               shared,
		"tables=ab tables=a equal":                               "",
		"tables=ab tables=a retained":                            shared,
		"tables=ab tables=a operator":                            shared,
		"tables=ab tables=a approve":                             "",
		"tables=ab tables=a approve-some":                        shared,
		"tables=a create-b tables=a":                             shared,
		"tables=a distrust retained tables= tables=a":            otherDatabase,
		"tables=a distrust retained approve tables= tables=a":    otherDatabase,
		"begin tables=a":                                         otherDatabase,
		"begin tables=a equal":                                   "",
		"begin tables=a approve":                                 "",
		"tables=a equal begin":                                   otherDatabase,
		"tables=a retained":                                      "",
		"tables=a distrust equal":                                "",
		"tables=a distrust operator":                             otherDatabase,
		"tables=a distrust retained":                             otherDatabase,
		"tables=a distrust tables= month tables= tables=a":       otherDatabase,
		"tables=a distrust tables= month tables= tables=a equal": "",
		"tables=a distrust retained equal":                       "",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := New(Config{
				Host:  Host{Node: NewNode(NodeConfig{ListWriters: func() repair.Writers { return nil }})},
				Marks: mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop()}), Reroutes: true, Policy: repair.Policy{Auto: true, MaxDeletes: limit},
			})
			s.NoteFirstStart()
			s.Attach(Session{})
			s.cfg.Marks.SetTopic("all", "identity")
			found := decide.Situation{Found: decide.Counts{decide.Extra: 5}, Topic: decide.Topic{LiveKeys: 10, Anonymous: true, OldestDeleted: time.Now()}}
			for step := range strings.FieldsSeq(steps) {
				virtual.Sleep(time.Second)
				playStep(t, s, step)
			}
			r := &run{Scheduler: s, turn: turn{job: job{output: outputNamed("a")}}, before: s.load(outputNamed("a"))}
			found.Guards = new(r.guards("all"))
			if d := found.Decide(); (d.Action == decide.Run) != (want == "") || !strings.Contains(d.Reason, want) {
				t.Errorf("%s: got %+v, want %q", steps, d, want)
			}
		})
	}
}

// A table is briefly absent during a swap, which makes its marks unverifiable.
func TestRecordResult_KeepsUnverifiableMarksDue(t *testing.T) {
	a := outputNamed("a")
	table := &schema.Table{ID: a.Table}
	for name, c := range map[string]struct {
		atStart, atEnd *schema.Table
		want           handled
	}{
		"present":             {table, table, handled{Identity: "id", Through: 9}},
		"absent at the start": {nil, table, handled{}},
		"absent at the end":   {table, nil, handled{}},
	} {
		marks := mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop()})
		s := New(Config{Host: Host{Node: NewNode(NodeConfig{})}, Marks: marks})
		s.cfg.Identity = "id"
		playStep(t, s, "tables=a")
		marks.Add(mark.Cause{Reason: mark.Values, Outputs: []mark.Output{a}, Position: "0-1-1"}, "test")
		marks.SetTable(a.Table, c.atStart)
		r := &run{Scheduler: s, turn: turn{job: job{output: a}}, marks: marks.MarksOf(a), repairs: true, report: &verify.Report{Results: []*verify.Result{{}}}}
		marks.SetTable(a.Table, c.atEnd)
		var rec record
		r.recordResult(&rec, 9)
		if rec.Handled != c.want {
			t.Errorf("%s: got %+v, want %+v", name, rec.Handled, c.want)
		}
	}
}

func TestPruneRecords_ExpiresGuardsOfAbsentTables(t *testing.T) {
	for steps, want := range map[string]int{
		"tables=a equal tables=":                                            0,
		"tables=a distrust tables= tables=":                                 2,
		"tables=a distrust tables= month tables=":                           0,
		"tables=a distrust tables= month tables=a tables= tables=":          2,
		"tables=a distrust retained tables= month tables=":                  0,
		"tables=a distrust retained tables= tables=a month tables= tables=": 1,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := New(Config{Marks: mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop()})})
			for step := range strings.FieldsSeq(steps) {
				virtual.Sleep(time.Second)
				playStep(t, s, step)
			}
			if got := len(note.Unproven.Names(s.cfg.Marks)) + len(note.Verification.Names(s.cfg.Marks)); got != want {
				t.Errorf("%s: got %d notes, want %d", steps, got, want)
			}
			if strings.Contains(steps, "equal") && s.Summary().Last.IsZero() {
				t.Errorf("%s: the time of the last verification is lost", steps)
			}
		})
	}
}

// The record holds the deletes that count towards a limit, so it must not silently start from zero.
func TestLoad_MarksUnreadableRecord(t *testing.T) {
	s := New(Config{Marks: mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop()})})
	o := mark.Output{Table: schema.ID{Database: "d", Name: "t"}}
	note.Verification.Of(o).Set(s.cfg.Marks, []byte(`{"partial":true,"deletes":"many"}`))
	if r := s.load(o); r.Partial || r.Output != o || !s.cfg.Marks.Has(mark.Key{Output: o, Reason: mark.Source}) {
		t.Errorf("got the record %+v and the marks %v", r, s.cfg.Marks.List())
	}
}

func TestKeepHandled_NeedsSameConfiguration(t *testing.T) {
	s := New(Config{Host: Host{Identity: "current"}, Marks: mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop()})})
	playStep(t, s, "tables=abc")
	for name, h := range map[string]handled{"a": {Identity: "current", Through: 1}, "b": {Identity: "former", Through: 1}, "c": {}} {
		s.update(outputNamed(name), func(r *record) { r.Handled, r.Partial = h, true })
	}
	if got := s.KeepHandled(); len(got) != 1 || !got[outputNamed("a")] {
		t.Errorf("got %v, want only table a", got)
	}
	if got := s.load(outputNamed("b")).Handled; got != (handled{}) {
		t.Errorf("got %+v, which would prevent a run after the former configuration returns", got)
	}
}
