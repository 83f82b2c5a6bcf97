package large

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/test/env/awstest"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

const limit = 2000

// growingSink limits the size of records, and gains a partition with each record.
type growingSink struct {
	target.Sink

	compacted  bool
	raised     int // added to limit
	values     []string
	partitions []int
}

func (s *growingSink) Measure(_ context.Context, b *format.Batch, i int) (target.Measurement, error) {
	return target.Measurement{TooLarge: b.Records[i].Size() > limit+s.raised, Limit: limit + s.raised, Partitions: 3 + len(s.values), MayCompact: s.compacted}, nil
}

func (s *growingSink) CheckSize(_ context.Context, b *format.Batch, i int) error {
	if b.Records[i].Size() > limit+s.raised {
		return &target.TooLargeError{Index: i}
	}
	return nil
}

func (s *growingSink) Append(ctx context.Context, b *format.Batch) error {
	for i, r := range b.Records {
		if err := s.CheckSize(ctx, b, i); err != nil {
			return err
		}
		n, _ := r.Partition(3 + len(s.values))
		s.values, s.partitions = append(s.values, string(b.Value(i))), append(s.partitions, n)
	}
	return nil
}

// newBatch returns records with the given pairs of key size and value size.
func newBatch(name string, sizes ...int32) *format.Batch {
	b, topic := &format.Batch{}, &format.Topic{Name: name}
	for i := 0; i < len(sizes); i += 2 {
		b.Records = append(b.Records, format.Record{Topic: topic, Hash: 101, Start: int32(len(b.Data)), KeyLen: sizes[i], ValueLen: sizes[i+1]})
		for range max(sizes[i], 0) + max(sizes[i+1], 0) {
			b.Data = append(b.Data, byte(len(b.Data)%251))
		}
	}
	return b
}

type fixture struct {
	Publisher

	cfg config.Config
	dir string
}

func newFixture(t *testing.T, mode string) *fixture {
	t.Helper()
	f := &fixture{dir: t.TempDir()}
	f.cfg.Name, f.cfg.Heartbeat.Topic, f.cfg.Large.Mode, f.cfg.Large.Store.URL = "c", "beat", mode, "file://"+f.dir
	return f
}

func (f *fixture) open(t *testing.T, s target.Sink) target.Sink {
	t.Helper()
	c := prometheus.NewCounter(prometheus.CounterOpts{Name: "test_total", Help: "Test."})
	err := f.BeginSession(t.Context(), &f.cfg, Metrics{c, c, c, c})
	if err == nil {
		s, err = f.Wrap(s, true)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (f *fixture) end(err error, progressed bool) error {
	return f.EndSession(&f.cfg, err, progressed, event.Position{File: "binlog.000007", Offset: 4})
}

func isRetryable(err error) bool {
	e, ok := errors.AsType[target.Error](err)
	if ok {
		_, ok = e.Retry()
	}
	return ok
}

func TestAppend_PartsStayOnOnePartition(t *testing.T) {
	for _, key := range []int32{-1, 0, 800} {
		s, b := &growingSink{}, newBatch("t", key, 10*(limit-headerBytes))
		if err := newFixture(t, config.LargeChunk).open(t, s).Append(t.Context(), b); err != nil || strings.Join(s.values, "") != string(b.Value(0)) {
			t.Fatalf("key of %d bytes: the parts differ from the value: %v", key, err)
		}
		for i, n := range s.partitions {
			if n != 101%3 || s.values[i] == "" {
				t.Errorf("part %d has %d bytes on partition %d", i, len(s.values[i]), n)
			}
		}
	}
}

func TestAppend_LargeKeyIsRejected(t *testing.T) {
	for _, mode := range []string{config.LargeStore, config.LargeChunk} {
		for _, last := range [][2]int32{{limit - 100, 5000}, {limit + 1, -1}} {
			s, b := newFixture(t, mode).open(t, &growingSink{}), newBatch("t", 1, 1, 1, 5000, 1, -1, last[0], last[1])
			if e, ok := errors.AsType[*target.TooLargeError](s.Append(t.Context(), b)); !ok || e.Index != 3 {
				t.Errorf("%s: got %#v, want an error for record 3", mode, e)
			}
			for i := range b.Records {
				if err := s.(target.SizeChecker).CheckSize(t.Context(), b, i); (err != nil) != (i == 3) {
					t.Errorf("%s: CheckSize(%d) = %v", mode, i, err)
				}
			}
		}
	}
}

func TestAppend_PartsAreNotMostlyKey(t *testing.T) {
	f, s := newFixture(t, config.LargeChunk), &growingSink{}
	f.cfg.Large.Threshold = 100
	err := f.open(t, s).Append(t.Context(), newBatch("t", 800, 8000, limit/2, 8000))
	if e, ok := errors.AsType[*target.TooLargeError](err); !ok || e.Index != 1 || len(s.values) != 10 {
		t.Errorf("got %d parts and %v, want 10 parts and an error for record 1", len(s.values), err)
	}
}

type discardSink struct{ growingSink }

func (*discardSink) Append(context.Context, *format.Batch) error { return nil }

func TestAppend_SmallRecordsDoNotAllocate(t *testing.T) {
	s, b := newFixture(t, config.LargeStore).open(t, &discardSink{}), newBatch("t", 10, 100, 10, -1)
	if n := testing.AllocsPerRun(10, func() { _ = s.Append(t.Context(), b) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestChunk_Requirements(t *testing.T) {
	f := newFixture(t, config.LargeChunk)
	s := f.open(t, &growingSink{compacted: true})
	for topic, want := range map[string]error{"t": errCompacted, "beat": nil} {
		if err := s.Append(t.Context(), newBatch(topic, 1, 1)); !errors.Is(err, want) {
			t.Errorf("compacted topic %s: got %v, want %v", topic, err, want)
		}
	}
	if _, err := f.Wrap(s, false); !errors.Is(err, errNoTransactions) {
		t.Errorf("without transactions: got %v", err)
	}
}

func TestEndSession_TimeoutCountsOnlyWithWorkingStore(t *testing.T) {
	f := newFixture(t, config.LargeStore)
	timeOut := func(size int32, times int, retryable bool) {
		t.Helper()
		for range times {
			if err := f.open(t, &growingSink{}).Append(t.Context(), newBatch("t", 1, size)); err != nil {
				t.Fatal(err)
			}
			if err := f.end(kafka.ErrOversize, false); isRetryable(err) != retryable || f.cfg.Large.Seen != (size > limit) {
				t.Fatalf("got %v with Seen %v, want retryable %v", err, f.cfg.Large.Seen, retryable)
			}
		}
	}
	timeOut(10, 1, false)
	timeOut(5000, maxTimeouts, true)
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.Rename(f.dir, moved); err != nil {
		t.Fatal(err)
	}
	for range 2 * maxTimeouts {
		if err := f.end(f.BeginSession(t.Context(), &f.cfg, Metrics{}), false); !isRetryable(err) {
			t.Fatalf("without the store: got %v", err)
		}
	}
	if err := os.Rename(moved, f.dir); err != nil {
		t.Fatal(err)
	}
	timeOut(5000, maxTimeouts, true)
	timeOut(5000, 1, false)
}

func TestEndSession_RejectionIsRetriedOncePerLimit(t *testing.T) {
	f := newFixture(t, config.LargeChunk)
	// The second session sees a lowered limit, and then the original one again.
	for i, raises := range [][]int{{1000}, {0, 1000}, {0}, {0}} {
		sink := &growingSink{}
		s := f.open(t, sink)
		for _, sink.raised = range raises {
			if err := s.Append(t.Context(), newBatch("t", 1, 5000)); err != nil {
				t.Fatal(err)
			}
		}
		if err := f.end(&target.TooLargeError{Topic: "t", Limit: limit + sink.raised, Index: -1}, true); isRetryable(err) != (i < 3) {
			t.Errorf("rejection %d: got %v", i, err)
		}
	}
}

func TestEndSession_SuggestsOptionOnlyIfUnset(t *testing.T) {
	for _, mode := range []string{"", config.LargeChunk} {
		f := newFixture(t, mode)
		for _, index := range []int{0, -1, -1} {
			f.open(t, &growingSink{})
			if err := f.end(&target.TooLargeError{Index: index}, false); strings.Contains(err.Error(), "store or chunk") != (mode == "") {
				t.Errorf("mode %q: %v", mode, err)
			}
		}
	}
}

// An almost full store accepts a small probe. Each session would then publish the earlier rows of
// the source transaction again.
func TestBeginSession_WaitsUntilValueFits(t *testing.T) {
	var full atomic.Bool
	endpoint := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", "1")
		if n, _ := io.Copy(io.Discard, r.Body); n >= 5000 && full.Load() {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}
	})
	f := newFixture(t, config.LargeStore)
	f.cfg.Large.Store = objectstore.Config{URL: "s3://bucket", Endpoint: endpoint, Region: "r", AccessKeyID: "id", SecretAccessKey: "key"}
	full.Store(true)
	err := f.open(t, &growingSink{}).Append(t.Context(), newBatch("t", 1, 5000))
	for i := range 3 {
		if err = f.end(err, false); !isRetryable(err) {
			t.Fatalf("session %d: got %v, want a store error", i, err)
		}
		full.Store(i < 2)
		err = f.BeginSession(t.Context(), &f.cfg, Metrics{})
	}
	if err := f.end(err, false); err != nil {
		t.Error(err)
	}
}

// A broker outage between two parts looks like an oversized transaction.
func TestEndSession_TimeoutWithPartsIsRetried(t *testing.T) {
	f := newFixture(t, config.LargeChunk)
	for i := range maxTimeouts + 1 {
		err := f.open(t, &growingSink{}).Append(t.Context(), newBatch("t", 1, 5000))
		if err = f.end(errors.Join(err, kafka.ErrOversize), false); isRetryable(err) != (i < maxTimeouts) {
			t.Errorf("timeout %d: got %v", i, err)
		}
	}
}

// healthSink reports the health of Kafka.
type healthSink struct {
	growingSink

	delivered, outage bool
}

func (s *healthSink) HealthSince(time.Time) (delivered, outage bool) { return s.delivered, s.outage }

func TestEndSession_OnlyTimeoutsWithHealthyKafkaCount(t *testing.T) {
	f := newFixture(t, config.LargeChunk)
	fenced := &kafka.ResolveError{Op: "produce", Err: errors.New("Invalid Producer Epoch")}
	end := func(sink healthSink, cause error, progressed bool) error {
		t.Helper()
		if err := f.open(t, &sink).Append(t.Context(), newBatch("t", 1, 5000)); err != nil {
			t.Fatal(err)
		}
		return f.end(cause, progressed)
	}
	for i := range 2 * maxTimeouts {
		for _, err := range []error{
			end(healthSink{delivered: true}, fenced, true),
			end(healthSink{delivered: true, outage: true}, fenced, false),
			end(healthSink{delivered: true, outage: true}, kafka.ErrOversize, false),
			end(healthSink{}, fenced, false),
		} {
			if !isRetryable(err) {
				t.Fatalf("round %d: got %v", i, err)
			}
		}
	}
	for i := 1; i <= maxTimeouts; i++ { // the last session with progress had the first timeout
		err := end(healthSink{delivered: true}, fenced, false)
		if fails := i == maxTimeouts; isRetryable(err) == fails || (fails && !strings.Contains(err.Error(), "5000 bytes for topic t, after position binlog.000007")) {
			t.Errorf("timeout %d: got %v", i, err)
		} else if fails && !strings.Contains(err.Error(), "Invalid Producer Epoch") {
			t.Errorf("the error omits its cause: %v", err)
		}
	}
}
