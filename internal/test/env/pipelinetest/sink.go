package pipelinetest

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/oracle/golden"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// ErrSink is the error that a [Recorder] returns to simulate a sink failure.
var ErrSink = errors.New("sink is broken")

// Recorder is a fake sink that stores the committed connector states, and the number that the
// [Numbered] encoder wrote into each record. If FailAt is positive, it fails after that many
// records.
type Recorder struct {
	Seen         []uint64
	Commits      []event.State
	seenAtCommit []int // len(Seen) at each commit
	FailAt       int
	Full         chan struct{} // if not nil, Append blocks until it can receive from Full
}

// Takeover implements [target.Transactional].
func (r *Recorder) Takeover(context.Context, target.Owner) error { return nil }

// Append implements [target.Transactional].
func (r *Recorder) Append(ctx context.Context, b *format.Batch) error {
	if r.Full != nil {
		select {
		case <-r.Full:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for i := range b.Records {
		r.Seen = append(r.Seen, binary.BigEndian.Uint64(b.Value(i)))
	}
	if r.FailAt > 0 && len(r.Seen) >= r.FailAt {
		return ErrSink
	}
	return nil
}

// Commit implements [target.Transactional].
func (r *Recorder) Commit(_ context.Context, s event.State) error {
	r.Commits = append(r.Commits, s)
	r.seenAtCommit = append(r.seenAtCommit, len(r.Seen))
	return nil
}

// Flush implements [target.Transactional].
func (r *Recorder) Flush(context.Context) error { return nil }

// Close implements [target.Transactional].
func (r *Recorder) Close() error { return nil }

// CheckOrder fails the test unless the records arrived in order, and each commit arrived
// directly after the last record that it covers.
func (r *Recorder) CheckOrder(t *testing.T) {
	t.Helper()
	for i, n := range r.Seen {
		if n != uint64(i+1) {
			t.Fatalf("record %d holds event %d", i, n)
		}
	}
	for i, s := range r.Commits {
		if int(s.Position.Offset) != r.seenAtCommit[i] {
			t.Fatalf("boundary %d is at event %d but came after %d records", i, s.Position.Offset, r.seenAtCommit[i])
		}
	}
}

// Wait returns when ctx ends.
func (*Recorder) Wait(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// Examine returns an empty report.
func (*Recorder) Examine(context.Context, target.Needs) target.Report { return target.Report{} }

// NoHistory provides no-op schema history and Abort methods. Fake sinks embed it to satisfy
// [target.Transactional].
type NoHistory struct{}

// PutTables implements [target.Transactional].
func (NoHistory) PutTables([]target.TableRecord) {}

// Tables implements [target.Transactional].
func (NoHistory) Tables(context.Context) ([]target.TableRecord, error) { return nil, nil }

// Abort implements [target.Transactional].
func (NoHistory) Abort(context.Context) error { return nil }

// Grouping is a Recorder that also records, for each commit, whether it used CommitWithNext.
type Grouping struct {
	Recorder
	NoHistory
	More []bool
}

// Commit implements [target.Transactional].
func (g *Grouping) Commit(ctx context.Context, s event.State) error {
	g.More = append(g.More, false)
	return g.Recorder.Commit(ctx, s)
}

// CommitWithNext implements [target.Transactional].
func (g *Grouping) CommitWithNext(ctx context.Context, s event.State) error {
	g.More = append(g.More, true)
	return g.Recorder.Commit(ctx, s)
}

// Offer implements [target.Transactional].
func (*Grouping) Offer(event.State) bool { return false }

// Transcript is a fake sink that stores the records as text, and the committed connector
// states. Had[i] is the number of records that were written before States[i].
type Transcript struct {
	Recorder
	NoHistory
	Records []string
	States  []event.State
	Had     []int
}

// Append implements [target.Transactional].
func (s *Transcript) Append(_ context.Context, b *format.Batch) error {
	for i, r := range b.Records {
		text := fmt.Appendf(nil, "%s %s %s", r.Topic.Name, b.Key(i), b.Value(i))
		for _, h := range ReadHeaders(r.Headers) {
			text = fmt.Appendf(text, " %s=%s", h.Name, *h.Value)
		}
		s.Records = append(s.Records, string(text))
	}
	return nil
}

// Commit implements [target.Transactional].
func (s *Transcript) Commit(_ context.Context, state event.State) error { return s.storeState(state) }

// Offer implements [target.Transactional].
func (s *Transcript) Offer(state event.State) bool { return s.storeState(state) == nil }

// storeState appends a connector state to s.States. It encodes and decodes the state as JSON
// first, to keep only what the real Kafka sink would store.
func (s *Transcript) storeState(state event.State) error {
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	state = event.State{}
	s.States, s.Had = append(s.States, state), append(s.Had, len(s.Records))
	return json.Unmarshal(text, &s.States[len(s.States)-1])
}

// CommitWithNext implements [target.Transactional].
func (s *Transcript) CommitWithNext(ctx context.Context, state event.State) error {
	return s.Commit(ctx, state)
}

// ReadHeaders decodes record headers in Kafka's message format v2.
func ReadHeaders(b []byte) []golden.Header {
	r := bytes.NewReader(b)
	out := make([]golden.Header, readVarint(r))
	for i := range out {
		name := make([]byte, readVarint(r))
		_, _ = io.ReadFull(r, name)
		out[i].Name = string(name)
		if n := readVarint(r); n >= 0 {
			value := make([]byte, n)
			_, _ = io.ReadFull(r, value)
			out[i].Value = new(string(value))
		}
	}
	return out
}

func readVarint(r io.ByteReader) int64 {
	n, err := binary.ReadVarint(r)
	if err != nil {
		return 0
	}
	return n
}
