package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
)

// fakeContracts lists the tables that write a record to the topic "public" for each row event.
// Only table c has a change topic.
type fakeContracts string

func hasChangeTopic(id schema.ID) bool { return id.Name == "c" }

func (f fakeContracts) captures(id schema.ID) bool {
	return hasChangeTopic(id) || strings.Contains(string(f), id.Name)
}

func (f fakeContracts) Plan(*schema.Table) (format.Plan, error) { return f, nil }

func (f fakeContracts) Append(b *format.Batch, r *event.Rows) (int, error) {
	if hasChangeTopic(r.Table.ID) && r.Output == "" {
		_, _ = pipelinetest.Blocks{}.Append(b, r)
	}
	if strings.Contains(string(f), r.Table.ID.Name) {
		addRecord(b, format.Record{Topic: &format.Topic{Name: "public"}, Contract: true}, fmt.Sprint(r.Table.ID.Name, r.Meta.Pos))
	}
	return 1, nil
}

func addRecord(b *format.Batch, r format.Record, value string) {
	r.Start, r.KeyLen, r.ValueLen = int32(len(b.Data)), -1, int32(len(value))
	b.Data, b.Records = append(b.Data, value...), append(b.Records, r)
}

// items returns a transaction for each word of script, and a row event for each letter, which
// names the table. A word in upper case is a chunk of a backfill.
func (f fakeContracts) items(script string, after uint64, size int) (items []event.Item) {
	for i, word := range strings.Fields(script)[after:] {
		offset, tables := after+uint64(i)+1, strings.ToLower(word)
		rows := event.Rows{Op: event.Read, Output: "public", Size: size, Meta: event.Meta{Snapshot: event.IncrementalRead}}
		if word == tables {
			rows = event.Rows{Op: event.Create, Size: size, Meta: event.Meta{Txn: &event.Txn{GTID: fmt.Sprint("g:", offset)}}}
			items = append(items, event.Begin{Txn: rows.Meta.Txn})
		}
		for j, name := range tables {
			rows.Table, rows.Meta.Pos = &schema.Table{ID: schema.ID{Name: string(name)}}, 10*offset+uint64(j)
			if f.captures(rows.Table.ID) {
				items = append(items, new(rows))
			}
		}
		items = append(items, event.Commit{Position: event.Position{File: "f", Offset: offset}})
	}
	return items
}

// run runs a script from a state, and splits its transactions after every row event.
func (f fakeContracts) run(t *testing.T, script string, from event.State, edits ...func(*Config)) *pipelinetest.Transcript {
	t.Helper()
	enc, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql"})
	if err != nil {
		t.Fatal(err)
	}
	sink := &pipelinetest.Transcript{}
	c := testConfig(&pipelinetest.Scripted{Items: f.items(script, from.Position.Offset, chunkBytes)}, sink, f, 1)
	c.State, c.Capture, c.EventIDs, c.Atomic, c.VerifySplits = from, f.captures, true, true, true
	c.Revisions, c.Transactions = Revisions{Counted: true, Stream: "s"}, enc.Transactions("transaction")
	if f != "" {
		c.Contracts = &Contracts{HasChangeTopic: hasChangeTopic}
	}
	for _, edit := range edits {
		edit(&c)
	}
	if err := runToEnd(t.Context(), c); !errors.Is(err, io.EOF) {
		t.Fatalf("contracts %q from %+v: %v", f, from.Split, err)
	}
	return sink
}

// separatePublic returns the records of contracts and the other records, without cdcd.split.
func separatePublic(records []string) (public, other []string) {
	for _, r := range records {
		words := slices.DeleteFunc(strings.Fields(r), func(w string) bool { return strings.HasPrefix(w, "cdcd.split=") })
		if words[0] == "public" {
			public = append(public, strings.Join(words[1:], " "))
		} else {
			other = append(other, strings.Join(words, " "))
		}
	}
	return public, other
}

func checkRecords(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%s: got\n%s\nwant\n%s", what, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestContracts_Headers(t *testing.T) {
	public, _ := separatePublic(fakeContracts("cx").run(t, "xcx CC x", event.State{ContractRevision: 100}).Records)
	checkRecords(t, "contract records", public, []string{
		"x10 cdcd.gtid=g:1 cdcd.seq=0 cdcd.revision=101 cdcd.stream=s",
		"c11 cdcd.gtid=g:1 cdcd.seq=1 cdcd.revision=102 cdcd.stream=s",
		"x12 cdcd.gtid=g:1 cdcd.seq=2 cdcd.revision=103 cdcd.stream=s",
		"c20 cdcd.revision=104 cdcd.stream=s",
		"c21 cdcd.revision=105 cdcd.stream=s",
		"x30 cdcd.gtid=g:3 cdcd.seq=0 cdcd.revision=106 cdcd.stream=s",
	})
}

func TestContracts_SplitResumesWithOtherContracts(t *testing.T) {
	const script = "xxcyzxccxy CX yyy c xc"
	rowsOfX := func(public []string) (rows []string) {
		for _, r := range public {
			if r[0] == 'x' {
				rows = append(rows, strings.Fields(r)[0])
			}
		}
		return rows
	}
	_, want := separatePublic(fakeContracts("").run(t, script, event.State{}).Records)
	whole := fakeContracts("cxy").run(t, script, event.State{})
	wantPublic, _ := separatePublic(whole.Records)
	if len(whole.States) < 15 {
		t.Fatalf("got only %d states", len(whole.States))
	}
	for i, state := range whole.States {
		for _, next := range []fakeContracts{"cxy", "xz", ""} {
			rest, what := next.run(t, script, state), fmt.Sprintf("contracts %q from %+v", next, state.Split)
			public, other := separatePublic(slices.Concat(whole.Records[:whole.Had[i]], rest.Records))
			checkRecords(t, what, other, want)
			switch next {
			case "cxy":
				checkRecords(t, what, public, wantPublic)
			case "xz":
				checkRecords(t, what, rowsOfX(public), rowsOfX(wantPublic))
			}
			if slices.ContainsFunc(rest.States, func(s event.State) bool { return s.ContractRevision < state.ContractRevision }) {
				t.Fatalf("%s: the revision decreased", what)
			}
		}
	}
}

func TestContracts_SplitBranchOfRemovedContract(t *testing.T) {
	from := event.State{
		Position: event.Position{Prepared: []event.Branch{{GTID: "g:0"}}},
		Split:    &event.Split{Group: "g:0", Part: 1, ContractRows: []event.TableCount{{Table: schema.ID{Name: "x"}, Events: 1}}},
	}
	checkRecords(t, "the next transaction", fakeContracts("").run(t, "c", from).Records, fakeContracts("").run(t, "c", event.State{}).Records)
}

// After a crash without Kafka transactions, the backfill's rows are not repeated at the same position.
func TestContracts_ReplayAfterBackfillKeepsRevisions(t *testing.T) {
	const contracts, script = fakeContracts("x"), "xx XXX x x"
	var durable event.State
	public, _ := separatePublic(contracts.run(t, script, event.State{}, func(c *Config) {
		c.Source = &pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: contracts.items(script, 0, 1)}}
		c.Atomic, c.QueueBytes = false, 1<<20
		c.Contracts.StoreState = func(_ context.Context, s event.State) error { durable = s; return nil }
	}).Records)
	last := 0
	for _, r := range public {
		_, text, _ := strings.Cut(r, "cdcd.revision=")
		revision, _ := strconv.Atoi(strings.Fields(text)[0])
		if revision <= last {
			t.Fatalf("the revisions do not increase: %q", public)
		}
		last = revision
	}
	replayed, _ := separatePublic(contracts.run(t, "xx Z x x", durable).Records)
	checkRecords(t, "the replay", replayed, public[5:])
}

func TestContracts_StopWaitsForSlowSink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		violation, sink := errors.New("violation"), &pipelinetest.Recorder{Full: make(chan struct{})}
		items := append(large(2), event.DDL{Changes: []schema.Change{{Kind: schema.Dropped}}}, event.Commit{Position: event.Position{Offset: 99}})
		c := testConfig(&pipelinetest.Scripted{Items: items}, sink, pipelinetest.Numbered{}, 1<<20)
		c.Contracts = &Contracts{HasChangeTopic: hasChangeTopic, CheckDDL: func(context.Context, *event.DDL) error { return violation }}
		time.AfterFunc(10*drainTimeout, func() { close(sink.Full) })
		if err := runToEnd(t.Context(), c); !errors.Is(err, violation) || len(sink.Seen) != 4 || sink.Commits[len(sink.Commits)-1].Position.Offset != 4 {
			t.Errorf("got %v after the records %v and the states %v", err, sink.Seen, sink.Commits)
		}
	})
}

func TestContracts_SeparateRunsOfDeadLetters(t *testing.T) {
	for topic, ends := range map[string]bool{"changes": false, "other": false, "public": true} {
		c := &chunk{tasks: []task{{rows: &event.Rows{Table: &schema.Table{}}, end: 2}}}
		addRecord(&c.batch, format.Record{Topic: &format.Topic{Name: topic}, Contract: topic != "changes"}, "{}")
		addRecord(&c.batch, format.Record{Topic: &format.Topic{Name: "dead"}, Contract: true, Rejection: 1}, `{"contract":"public"}`)
		runs := letterRuns{DeadLetters: &DeadLetters{MaxConsecutive: 1, Logger: zap.NewNop(), Count: func(string) {}}}
		if err := errors.Join(runs.checkChunk(c), runs.checkChunk(c)); errors.Is(err, errTooManyLetters) == ends {
			t.Errorf("a record of %s between two letters: got %v", topic, err)
		}
	}
}
