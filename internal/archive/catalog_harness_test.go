package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/position/gtid"
)

// countingStore keeps objects in memory. Its clock advances by a second with each upload.
type countingStore struct {
	objectstore.Store
	mu          sync.Mutex
	content     map[string][]byte
	modified    map[string]time.Time
	now         time.Time
	deleted     []string
	unlisted    string // omitted from the next listing
	gets, lists atomic.Int64
	beforeGet   func(ctx context.Context, key string) error
}

func (s *countingStore) Put(_ context.Context, key string, r io.Reader) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now = s.now.Add(time.Second)
	s.modified[key] = s.now
	s.content[key], err = io.ReadAll(r)
	return err
}

func (s *countingStore) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	s.gets.Add(1)
	if s.beforeGet != nil {
		if err := s.beforeGet(ctx, key); err != nil {
			return nil, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if b, ok := s.content[key]; ok {
		return io.NopCloser(bytes.NewReader(b)), nil
	}
	return nil, fs.ErrNotExist
}

func (s *countingStore) List(context.Context, string) iter.Seq2[objectstore.Object, error] {
	s.lists.Add(1)
	return func(yield func(objectstore.Object, error) bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, key := range slices.Sorted(maps.Keys(s.content)) {
			if key != s.unlisted && !yield(objectstore.Object{Key: key, Size: int64(len(s.content[key])), Modified: s.modified[key]}, nil) {
				return
			}
		}
		s.unlisted = ""
	}
}

func (s *countingStore) Delete(_ context.Context, keys ...string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range keys {
		delete(s.content, key)
	}
	s.deleted = append(s.deleted, keys...)
	return nil
}

func testsAll() bool { return os.Getenv("CDCD_TEST_ALL") != "" }

func mustGet[T any](v T, err error) T {
	mustSucceed(err)
	return v
}

func mustSucceed(err error) {
	if err != nil {
		panic(err)
	}
}

// modelServer is a binlog. Transaction i lies between at[i] and at[i+1].
type modelServer struct {
	id       byte
	timeline string
	txnSize  uint64
	at       []event.Position
	ids      []gtid.ID
}

func newModelServer(mode string, id byte) *modelServer {
	start := event.Position{Flavor: event.MySQL, Server: fmt.Sprint(id), File: "binlog.999998", Offset: 4}
	if mode != "files" {
		start.Flavor = event.Flavor(mode)
		start.GTIDs = mustGet(gtid.ParseSet(start.Flavor, ""))
	}
	return &modelServer{id: id, timeline: fmt.Sprint("t", id), txnSize: 100, at: []event.Position{start}}
}

// apply logs transactions, ten in each file.
func (s *modelServer) apply(ids ...gtid.ID) *modelServer {
	for _, id := range ids {
		n := len(s.ids)
		p := s.at[n]
		p.File, p.Offset = fmt.Sprint("binlog.", 999998+n/10), 4+uint64(n%10+1)*s.txnSize
		if p.GTIDs != nil {
			p.GTIDs = p.GTIDs.(gtid.Set).Add(id)
		}
		s.at, s.ids = append(s.at, p), append(s.ids, id)
	}
	return s
}

// commit logs new transactions, which alternate between two domains on MariaDB.
func (s *modelServer) commit(count int) *modelServer {
	for range count {
		n := uint64(len(s.ids))
		if s.at[0].Flavor == event.MariaDB {
			s.apply(gtid.MariaDB{Domain: uint32(n % 2), Server: uint32(s.id), Seq: n + 1})
		} else {
			s.apply(&gtid.MySQL{SID: gtid.SID{UUID: [16]byte{s.id}}, GNO: n + 1})
		}
	}
	return s
}

func (s *modelServer) names(from, to int) (names []string) {
	for _, id := range s.ids[from:to] {
		names = append(names, id.String())
	}
	return names
}

func withoutFile(p event.Position) event.Position {
	return event.Position{Flavor: p.Flavor, GTIDs: p.GTIDs}
}

type scenario struct {
	*Archive
	t       *testing.T
	memory  *countingStore
	servers map[string]*modelServer
	chains  uint64
}

func newScenario(t *testing.T) *scenario {
	t.Helper()
	memory := &countingStore{content: map[string][]byte{}, modified: map[string]time.Time{}, now: time.Unix(1e9, 0)}
	a := &Archive{cfg: Config{MaxAge: time.Hour}, store: memory, keys: []key{{keyID{1}, make([]byte, keySize)}}}
	return &scenario{Archive: a, t: t, memory: memory, servers: map[string]*modelServer{}}
}

// forModes runs test with a server of 40 transactions for each kind of position.
func forModes(t *testing.T, modes string, test func(s *scenario, db *modelServer)) {
	t.Helper()
	for mode := range strings.FieldsSeq(modes) {
		t.Run(mode, func(t *testing.T) { test(newScenario(t), newModelServer(mode, 1).commit(40)) })
	}
}

const (
	gtidModes = "mysql mariadb"
	allModes  = gtidModes + " files"
	txnEvents = 4
)

// replica returns another server with the first n transactions.
func (s *modelServer) replica(n int) *modelServer {
	mode := "files"
	if s.at[0].GTIDs != nil {
		mode = string(s.at[0].Flavor)
	}
	return newModelServer(mode, s.id+1).apply(s.ids[:n]...)
}

type modelChain struct {
	db     *modelServer
	w      *Writer
	next   int // the number of the next event in the binlog
	stored []string
}

func (s *scenario) begin(db *modelServer, from int, previous *modelChain) *modelChain {
	s.chains++
	s.servers[db.timeline] = db
	c := &modelChain{db: db, next: from * txnEvents}
	cfg := WriterConfig{Number: s.chains, Origin: Origin{Timeline: db.timeline}, Start: db.at[from]}
	cfg.Stored = func(h Header, _ int64) { c.stored = append(c.stored, h.Name.String()) }
	if previous != nil {
		cfg.Previous = previous.stored[len(previous.stored)-1]
	}
	c.w = s.NewWriter(s.t.Context(), cfg)
	return c
}

// cut stores one segment for each number of events.
func (c *modelChain) cut(counts ...int) *modelChain {
	for _, count := range counts {
		for range count {
			txn, part := c.next/txnEvents, c.next%txnEvents
			end := c.db.at[txn+1]
			offset := end.Offset - uint64(txnEvents-part)
			c.w.SetFile(File{Name: end.File})
			mustSucceed(c.w.Append(Event{offset, offset + 1, fmt.Append(make([]byte, eventHeaderSize), c.next)}))
			c.next++
			if part == txnEvents-1 {
				c.w.Mark(&end, time.Unix(int64(1+txn), 0).UnixMicro())
			}
		}
		mustSucceed(errors.Join(c.w.cutSegment(), c.w.uploading.wait())) // Flush would release the encoder, which is slow to create
	}
	return c
}

// until stores segments of two transactions.
func (c *modelChain) until(txn int) *modelChain {
	for c.next < txn*txnEvents {
		c.cut(min(2*txnEvents, txn*txnEvents-c.next))
	}
	return c
}

func (s *scenario) list() *Catalog { return mustGet(s.List(s.t.Context())) }

func (s *scenario) spoil(fault, name string) {
	b := slices.Clone(s.memory.content[name])
	switch fault {
	case "missing":
		delete(s.memory.content, name)
		return
	case "header":
		b[preambleSize+1]++
	case "body":
		b[len(b)-frameOverhead-1]++
	case "truncated":
		b = b[:len(b)-1]
	}
	s.memory.content[name] = b
}

// drain reads as a connector does, and returns the new transactions and the final error.
func (s *scenario) drain(from event.Position) (names []string, err error) {
	for range 1000 {
		c, err := s.Read(s.t.Context(), from)
		if err != nil {
			return names, err
		}
		more, err := s.consume(c, &from)
		names = append(names, more...)
		if !errors.Is(err, io.EOF) && !errors.Is(err, ErrUnavailable) {
			return names, err
		}
	}
	return names, errors.New("the reader makes no progress")
}

// consume checks that a cursor yields consecutive events from its first segment's Start.
func (s *scenario) consume(c *Cursor, pos *event.Position) (names []string, _ error) {
	defer c.Close()
	db := s.servers[c.Segment().Timeline]
	first := slices.IndexFunc(db.at, func(p event.Position) bool { return p.String() == c.Segment().Start.String() })
	if got, want := c.Segment().File.Name, db.at[first+1].File; got != want {
		s.t.Fatalf("the cursor begins in file %s, want %s", got, want)
	}
	for next := first * txnEvents; ; {
		events, err := c.Next(s.t.Context())
		if errors.Is(err, io.EOF) && next%txnEvents != 0 {
			s.t.Fatal("the cursor ended inside a transaction")
		} else if err != nil {
			return names, err
		}
		for _, e := range events {
			if got := string(e.Data[eventHeaderSize:]); got != fmt.Sprint(next) {
				s.t.Fatalf("got event %s, want %d", got, next)
			}
			if next++; next%txnEvents != 0 {
				continue
			}
			if p, end := mustGet(parsePoint(*pos)), mustGet(parsePoint(db.at[next/txnEvents])); !p.covers(end) {
				names, *pos = append(names, db.ids[next/txnEvents-1].String()), p.advance(end).Position
			}
		}
	}
}

func (s *scenario) wantRead(from event.Position, want []string) error {
	s.t.Helper()
	got, err := s.drain(from)
	if !slices.Equal(got, want) {
		s.t.Fatalf("from %s: got %v and %v, want %v", from, got, err, want)
	}
	return err
}

func (s *scenario) wantAll(from event.Position, want []string) {
	s.t.Helper()
	if err := s.wantRead(from, want); !errors.Is(err, ErrNotArchived) {
		s.t.Fatalf("from %s: got %v, want ErrNotArchived", from, err)
	}
}

func (s *scenario) wantGap(err error, segment string, from, to event.Position) {
	s.t.Helper()
	gap, ok := errors.AsType[*GapError](err)
	if !ok || gap.Segment != segment || !strings.Contains(err.Error(), segment) || gap.From.String() != from.String() || gap.To.String() != to.String() {
		s.t.Fatalf("got %v, want a gap at segment %q from %s to %s", err, segment, from, to)
	}
}

func (s *scenario) wantExtent(from, to event.Position, gaps int) {
	s.t.Helper()
	c := s.list()
	oldest, _ := c.Oldest()
	head, _ := c.Head()
	if oldest.Start.String() != from.String() || head.End.String() != to.String() || len(c.Gaps()) != gaps {
		s.t.Fatalf("got %s to %s with gaps %v, want %s to %s with %d", oldest.Start, head.End, c.Gaps(), from, to, gaps)
	}
}

// expire applies retention at a time when every segment is too old.
func (s *scenario) expire(needed ...event.Position) int64 {
	return mustGet(s.Expire(s.t.Context(), s.list(), needed, 0, time.Now().Add(2*time.Hour))).Freed
}
