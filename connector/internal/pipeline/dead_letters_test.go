package pipeline

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// textRow is a row reader with one row of one column.
type textRow struct{ text string }

func (r *textRow) Next(before, after []event.Value) (bool, error) {
	v := event.Value{Kind: event.String, Bytes: []byte(r.text)}
	before[0], after[0], r.text = v, v, ""
	return len(v.Bytes) > 0, nil
}

func (r *textRow) Again() event.RowReader { return &textRow{r.text} }

// limitedSink rejects "!" rows in CheckSize, and "?" rows only in Append, as a broker would. It
// accepts every split.
type limitedSink struct {
	pipelinetest.Transcript

	records []string
	states  []event.State
	written []int // the number of records before each state
}

func (*limitedSink) CheckSize(_ context.Context, b *format.Batch, i int) error {
	if bytes.Contains(b.Value(i), []byte("!!!")) {
		return &target.TooLargeError{}
	}
	return nil
}

func (s *limitedSink) Append(_ context.Context, b *format.Batch) error {
	for i, r := range b.Records {
		if bytes.Contains(b.Value(i), []byte("???")) {
			return &target.TooLargeError{Size: r.Size(), Limit: 1 << 20, Index: -1, Checksum: target.Checksum(b.Key(i), b.Value(i))}
		}
		s.records = append(s.records, fmt.Sprintf("%s %q %s", r.Topic.Name, r.Headers, bytes.ReplaceAll(b.Value(i), []byte("+"), nil)))
	}
	return nil
}

func (s *limitedSink) Offer(state event.State) bool {
	s.states, s.written = append(s.states, state), append(s.written, len(s.records))
	return true
}

func (s *limitedSink) topics() string {
	var names []string
	for _, r := range s.records {
		names = append(names, strings.Fields(r)[0])
	}
	return strings.Join(names, " ")
}

// runRows runs one transaction on keyless tables. Each word of rows is a table's name and the
// character that fills the row, followed by "d" for a delete.
func runRows(t *testing.T, rows string, from event.State, o *Oversized) (*limitedSink, error) {
	t.Helper()
	enc, err := format.NewEncoder(format.Config{
		TopicPrefix: "p", Connector: "mysql", Counted: true, Tombstones: true, DeadLetterTopic: "dead", Clock: func() int64 { return 1 },
	})
	if err != nil {
		t.Fatal(err)
	}
	txn := &event.Txn{GTID: "g:1"}
	items := []event.Item{event.Begin{Txn: txn}}
	for word := range strings.FieldsSeq(rows) {
		table := &schema.Table{ID: schema.ID{Database: "d", Name: word[:1]}, Columns: []schema.Column{{Name: "c", Type: schema.TypeLongText}}}
		items = append(items, &event.Rows{
			Table: table, Op: event.Op((word + "c")[2]), Meta: event.Meta{Txn: txn}, Size: chunkBytes,
			Reader: &textRow{strings.Repeat(word[1:2], sizeThreshold)},
		})
	}
	sink := &limitedSink{}
	c := testConfig(&pipelinetest.Scripted{Items: append(items, event.Commit{})}, sink, enc, 8<<20)
	c.State, c.Transactions, c.EventIDs, c.Revisions = from, enc.Transactions("txn"), true, Revisions{Counted: true, Stream: "s"}
	c.DeadLetters = &DeadLetters{MaxConsecutive: 2, Oversized: o, Logger: zap.NewNop(), Count: func(string) {}}
	if err := runToEnd(t.Context(), c); !errors.Is(err, io.EOF) {
		return sink, err
	}
	return sink, nil
}

func mustRunRows(t *testing.T, rows string, from event.State) *limitedSink {
	t.Helper()
	sink, err := runRows(t, rows, from, &Oversized{})
	if err != nil {
		t.Fatal(err)
	}
	return sink
}

func TestDeadLetters_NumberingAndSplits(t *testing.T) {
	const rows = "a! a+ b!d a! a! a+ b!"
	good, bad := mustRunRows(t, strings.ReplaceAll(rows, "!", "+"), event.State{}), mustRunRows(t, rows, event.State{})
	if got, want := bad.topics(), "p.txn dead p.d.a dead p.d.b dead dead p.d.a dead p.txn"; got != want || len(bad.states) < 6 {
		t.Fatalf("got %s and %d splits, want %s", got, len(bad.states), want)
	}
	// The part number of END depends on timing.
	last := len(bad.records) - 1
	if !strings.Contains(bad.records[last], `"event_count":7`) {
		t.Errorf("END does not count the skipped changes: %s", bad.records[last])
	}
	for i, r := range bad.records[:last] {
		if r != good.records[i] && (!strings.HasPrefix(r, "dead") || strings.Fields(r)[1] != strings.Fields(good.records[i])[1]) {
			t.Errorf("got  %s\nwant %s", r, good.records[i])
		}
	}
	for i, state := range bad.states {
		resumed := mustRunRows(t, rows, state).records
		if want := bad.records[bad.written[i]:last]; !slices.Equal(resumed[:len(resumed)-1], want) {
			t.Errorf("after split %d: got %s, want %s", i, resumed, want)
		}
	}
}

func TestDeadLetters_RunStopsAcrossRestarts(t *testing.T) {
	for _, rows := range []string{"a! b+ a! b+ a! a+", "a!d a!d a!d", "a! b! c!"} {
		var state event.State
		letters := 0
		for range 3 {
			sink, err := runRows(t, rows, state, &Oversized{})
			if !errors.Is(err, errTooManyLetters) {
				t.Fatalf("%s: got %v", rows, err)
			}
			letters += strings.Count(sink.topics(), "dead")
			if len(sink.states) > 0 {
				state = sink.states[len(sink.states)-1]
			}
		}
		if letters != 2 {
			t.Errorf("%s: got %d letters, want 2", rows, letters)
		}
	}
}

func isRetryable(err error) (ok bool) {
	if e, classified := errors.AsType[target.Error](err); classified {
		_, ok = e.Retry()
	}
	return ok
}

// The good rows have the same size as the rejected ones, and no key.
func TestOversized_ReplacesOnlyRejectedRows(t *testing.T) {
	const rows = "b? a+ a? a+"
	var o Oversized
	for range 2 {
		if _, err := runRows(t, rows, event.State{}, &o); !isRetryable(o.EndSession(err, false)) {
			t.Fatalf("got %v, want a retry", err)
		}
	}
	sink, err := runRows(t, rows, event.State{}, &o)
	if got := sink.topics(); err != nil || got != "p.txn dead p.d.a dead p.d.a p.txn" {
		t.Errorf("got %s, %v", got, err)
	}
	_ = o.EndSession(nil, true)
	if _, err := runRows(t, rows, event.State{}, &o); err == nil {
		t.Error("a later snapshot does not send the rows to the broker again")
	}
}

// A snapshot chunk is read again after each restart, while the binlog position advances.
func TestOversized_ProgressElsewhereDoesNotLoop(t *testing.T) {
	var o Oversized
	for range 12 {
		sink, err := runRows(t, "a? a+ b? b+ a? a+ c?", event.State{}, &o)
		if err == nil {
			if got := sink.topics(); got != "p.txn dead p.d.a dead p.d.b dead p.d.a dead p.txn" {
				t.Errorf("got %s", got)
			}
			return
		}
		if !isRetryable(o.EndSession(err, true)) {
			t.Fatalf("got %v, want a retry", err)
		}
	}
	t.Error("the connector keeps restarting")
}

func TestOversized_UnknownRecordStops(t *testing.T) {
	var o Oversized
	err := &target.TooLargeError{Size: 5000, Limit: 4000}
	if first, second := o.EndSession(err, false), o.EndSession(err, true); !isRetryable(first) || isRetryable(second) {
		t.Error("want exactly one retry, with a lower threshold")
	}
}
