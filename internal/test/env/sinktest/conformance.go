package sinktest

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// BufferBytes is the most that a fixture's sink may buffer.
const BufferBytes = 1 << 20

// Fixture is an empty topic and a connector that has never run.
type Fixture struct {
	Topic string
	Open  func(context.Context, target.Hooks) (target.Sink, error)
	Read  func() []Record                              // returns the committed records, read by an independent consumer
	Peek  func(context.Context) (target.Peeked, error) // required if transactional

	Transactional bool
	MaxRecord     int     // in bytes; 0 if there is no limit
	Partitions    int     // 0 if the target has none
	NullKey       *string // the key that replaces a null key, if any
}

// Record is a key and a value. Nil means null.
type Record struct{ Key, Value *string }

// Run checks the contract of [target.Sink], and of [target.Transactional] if the
// fixture declares it.
func Run(t *testing.T, newFixture func(*testing.T) Fixture) {
	t.Helper()
	kind := newFixture(t)
	for _, c := range []struct {
		name    string
		run     func(suite)
		applies bool
	}{
		{"order and commits", suite.orderAndCommits, true},
		{"null and empty", suite.nullAndEmpty, true},
		{"commit without records", suite.commitWithoutRecords, true},
		{"refused takeover", suite.refusedTakeover, true},
		{"wait, examine and close", suite.waitExamineClose, true},
		{"oversized record", suite.oversizedRecord, kind.MaxRecord > 0},
		{"missing partition", suite.missingPartition, kind.Partitions > 0},
		{"resume", suite.resume, kind.Transactional},
		{"discard", suite.discard, kind.Transactional},
		{"fence", suite.fence, kind.Transactional},
	} {
		if c.applies {
			t.Run(c.name, func(t *testing.T) { c.run(suite{t, newFixture(t)}) })
		}
	}
}

type suite struct {
	*testing.T
	Fixture
}

// orderAndCommits writes more than the sink can buffer.
func (t suite) orderAndCommits() {
	s, want := t.start(), records("v", 3*BufferBytes/recordBytes)
	var offset uint64
	for transaction := range slices.Chunk(want, 16) {
		offset++
		t.must(t.append(s, transaction...), s.Commit(t.Context(), at(offset)))
	}
	t.must(s.Flush(t.Context()))
	previous := event.State{N: firstGrant}
	for _, state := range s.committed() {
		if state.N != previous.N+1 || state.Position.Offset <= previous.Position.Offset {
			t.Fatalf("commit %d at %s follows commit %d at %s", state.N, state.Position, previous.N, previous.Position)
		}
		previous = state
	}
	if previous.Position.Offset != offset {
		t.Errorf("Flush returned at offset %d, want %d", previous.Position.Offset, offset)
	}
	t.must(s.Close())
	t.expect(want)
}

func (t suite) nullAndEmpty() {
	want := []Record{{nil, new("v")}, {new(""), new("v")}, {new("k"), new("")}, {new("k"), nil}}
	t.must(t.write(t.start(), 1, want...))
	want[0].Key = t.NullKey
	t.expect(want)
}

func (t suite) commitWithoutRecords() {
	s := t.start()
	t.must(t.write(s, 5))
	if got := s.committed(); len(got) != 1 || got[0].Position.Offset != 5 {
		t.Errorf("committed %+v, want one state at offset 5", got)
	}
}

// refusedTakeover also checks that an unconfirmed process does not disturb the owner.
func (t suite) refusedTakeover() {
	owner, other := t.start(), t.connect()
	other.confirmErr = errors.New("placed on another node")
	err := other.Takeover(t.Context(), other)
	if !errors.Is(err, target.ErrNotOwner) || !errors.Is(err, other.confirmErr) || !retryable(err) || other.claim != nil {
		t.Errorf("Takeover without confirmation: %v, claim %v", err, other.claim)
	}
	t.must(t.write(owner, 1, records("v", 3)...))
	t.expect(records("v", 3))

	other = t.connect()
	other.beginErr = errors.New("the state is lost")
	if err := other.Takeover(t.Context(), other); !errors.Is(err, other.beginErr) || retryable(err) {
		t.Errorf("Takeover without a session: %v", err)
	}
}

func (t suite) waitExamineClose() {
	s := t.start()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := s.Wait(ctx); err != nil || ctx.Err() == nil {
		t.Errorf("Wait returned %v while its context was %v", err, ctx.Err())
	}
	for _, f := range s.Examine(t.Context(), target.Needs{Topics: []target.Destination{{Name: t.Topic}}}).Found {
		if f.Fatal {
			t.Errorf("fatal finding on a working target: %s", f)
		}
	}
	t.must(s.Close(), s.Close())
}

func (t suite) oversizedRecord() {
	err := t.append(t.start(), Record{}, Record{Value: new(strings.Repeat("x", t.MaxRecord+1))})
	if e, ok := errors.AsType[*target.TooLargeError](err); !ok || e.Index != 1 || e.Topic != t.Topic || retryable(err) {
		t.Errorf("got %#v, want a final TooLargeError for record 1", err)
	}
}

func (t suite) missingPartition() {
	b := t.batch(records("v", 2))
	b.Records[1].Pinned, b.Records[1].PinnedTo = true, int32(t.Partitions)
	err := t.start().Append(t.Context(), b)
	if e, ok := errors.AsType[*target.PartitionError](err); !ok || e.Index != 1 || retryable(err) {
		t.Errorf("got %#v, want a final PartitionError for record 1", err)
	}
}

// resume checks that Peek and the next owner find the committed state and table versions.
func (t suite) resume() {
	s, tables := t.start(), []target.TableRecord{{Version: 1, Data: []byte("a")}, {Version: 2, Data: []byte("b")}}
	if s.claim.Last != nil {
		t.Errorf("a new connector has the state %+v", s.claim.Last)
	}
	s.txn.PutTables(tables)
	t.must(t.append(s, records("v", 5)...), s.txn.CommitWithNext(t.Context(), at(7)), s.Flush(t.Context()))
	t.expect(records("v", 5))
	if p, err := t.Peek(t.Context()); err != nil || p.Last == nil || p.Last.State.Position.Offset != 7 {
		t.Errorf("Peek: %+v, %v; want offset 7", p.Last, err)
	}
	t.must(t.write(s, 8), s.Close()) // Peek has not fenced the owner

	next := t.start()
	if last := next.claim.Last; last == nil || last.State.Position.Offset != 8 || last.State.N != firstGrant+2 || last.Session != 1 || next.claim.Foreign != nil {
		t.Errorf("the next owner found %+v, %v", last, next.claim.Foreign)
	}
	got, err := next.txn.Tables(t.Context())
	if diff := cmp.Diff(tables, got); err != nil || diff != "" {
		t.Errorf("Tables: %v (-want +got):\n%s", err, diff)
	}
}

// discard ends sessions inside a source transaction that is too large to be only in the buffer.
func (t suite) discard() {
	var want []Record
	for i, end := range []func(*session) error{(*session).Close, func(s *session) error { return s.txn.Abort(t.Context()) }} {
		s, kept := t.start(), records(fmt.Sprint("kept", i), 5)
		want = append(want, kept...)
		t.must(t.write(s, uint64(i+1), kept...))
		s.txn.PutTables([]target.TableRecord{{Version: 1, Data: []byte("discarded")}})
		t.must(t.append(s, records("discarded", 2*BufferBytes/recordBytes)...))
		if s.txn.Offer(at(99)) {
			t.Error("a short transaction was split")
		}
		t.must(end(s))
	}
	next := t.start()
	if tables, err := next.txn.Tables(t.Context()); err != nil || len(tables) > 0 || next.claim.Last.State.Position.Offset != 2 {
		t.Errorf("the next owner found %+v with the tables %v, %v", next.claim.Last, tables, err)
	}
	t.expect(want)
}

func (t suite) fence() {
	old, before, after := t.start(), records("before", 5), records("after", 5)
	t.must(t.write(old, 1, before...))
	next := t.start()
	if err := t.write(old, 2, records("fenced", 5)...); !retryable(err) || len(old.committed()) != 1 {
		t.Fatalf("the fenced sink returned %v and committed %+v", err, old.committed())
	}
	if err := old.Wait(t.Context()); !retryable(err) {
		t.Errorf("Wait of the fenced sink: %v", err)
	}
	t.must(old.Close(), t.write(next, 2, after...))
	t.expect(slices.Concat(before, after))
}

// session is a sink and its [target.Owner].
type session struct {
	target.Sink
	txn target.Transactional // nil if the sink is not transactional

	confirmErr, beginErr error
	claim                *target.Claim

	mu     sync.Mutex // guards states
	states []event.State
}

// firstGrant is the last commit number if the target has no state.
const firstGrant = 40

func (s *session) Confirm(context.Context) error { return s.confirmErr }

func (s *session) Begin(_ context.Context, c target.Claim) (target.Grant, error) {
	s.claim = &c
	if c.Last == nil {
		return target.Grant{Session: 1, N: firstGrant}, s.beginErr
	}
	return target.Grant{Session: c.Last.Session + 1, N: c.Last.State.N}, s.beginErr
}

func (s *session) committed() []event.State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.states)
}

// connect opens a sink without taking over.
func (t suite) connect() *session {
	t.Helper()
	s := &session{}
	sink, err := t.Open(t.Context(), target.Hooks{Health: func(error) {}, Committed: func(state event.State) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.states = append(s.states, state)
	}})
	t.must(err)
	t.Cleanup(func() { _ = sink.Close() })
	s.Sink = sink
	s.txn, _ = sink.(target.Transactional)
	return s
}

// start opens a sink and takes over.
func (t suite) start() *session {
	t.Helper()
	s := t.connect()
	t.must(s.Takeover(t.Context(), s))
	if (s.txn != nil) != t.Transactional || s.claim.Transactional() != t.Transactional {
		t.Fatalf("%T claims %+v, want transactional=%v", s.Sink, s.claim, t.Transactional)
	}
	return s
}

func (t suite) batch(all []Record) *format.Batch {
	b, topic := &format.Batch{}, &format.Topic{Name: t.Topic}
	put := func(s *string) int32 {
		if s == nil {
			return -1
		}
		b.Data = append(b.Data, *s...)
		return int32(len(*s))
	}
	for _, r := range all {
		out := format.Record{Topic: topic, Start: int32(len(b.Data))}
		out.KeyLen = put(r.Key)
		out.Hash = crc32.ChecksumIEEE(b.Data[out.Start:]) >> 1
		out.ValueLen = put(r.Value)
		b.Records = append(b.Records, out)
	}
	return b
}

// append overwrites the batch afterwards, as a connector does.
func (t suite) append(s *session, all ...Record) error {
	b := t.batch(all)
	defer clear(b.Data)
	defer clear(b.Records)
	return s.Append(t.Context(), b)
}

// write makes one source transaction durable.
func (t suite) write(s *session, offset uint64, all ...Record) error {
	return errors.Join(t.append(s, all...), s.Commit(t.Context(), at(offset)), s.Flush(t.Context()))
}

// expect compares the sequence of each key in the topic.
func (t suite) expect(want []Record) {
	t.Helper()
	byKey := func(all []Record) map[any][]*string {
		m := map[any][]*string{}
		for _, r := range all {
			var key any
			if r.Key != nil {
				key = *r.Key
			}
			m[key] = append(m[key], r.Value)
		}
		return m
	}
	if diff := cmp.Diff(byKey(want), byKey(t.Read())); diff != "" {
		t.Errorf("records (-want +got):\n%.2000s", diff)
	}
}

func (t suite) must(errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

const recordBytes = 1 << 10

// records returns n distinct values on seven keys.
func records(prefix string, n int) (all []Record) {
	for i := range n {
		all = append(all, Record{new(fmt.Sprint("k", i%7)), new(fmt.Sprintf("%s-%-*d", prefix, recordBytes, i))})
	}
	return all
}

func at(offset uint64) event.State {
	return event.State{Position: event.Position{File: "f", Offset: offset}}
}

func retryable(err error) (ok bool) {
	if classified, found := errors.AsType[target.Error](err); found {
		_, ok = classified.Retry()
	}
	return ok
}
