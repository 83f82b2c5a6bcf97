package binlog

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
)

func openRecordArchive(t testing.TB, segmentBytes int) *archive.Archive {
	t.Helper()
	return openArchiveIn(t, t.TempDir(), segmentBytes)
}

func openArchiveIn(t testing.TB, dir string, segmentBytes int) *archive.Archive {
	t.Helper()
	a, err := archive.Open(t.Context(), archive.Config{
		Store: objectstore.Config{URL: "file://" + dir}, Prefix: "a/", Keys: []string{base64.StdEncoding.EncodeToString(make([]byte, 32))},
		SegmentAge: 50 * time.Millisecond, SegmentBytes: segmentBytes,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close() })
	return a
}

// liveRecording is a running call of Record.
type liveRecording struct {
	end  atomic.Pointer[event.Position] // the End of the last stored segment
	idle atomic.Bool
	done chan struct{}
	err  error
}

func startLiveRecording(t *testing.T, cfg Config) *liveRecording {
	t.Helper()
	cfg.Heartbeat = 50 * time.Millisecond
	r := &liveRecording{done: make(chan struct{})}
	ctx, cancel := context.WithTimeout(t.Context(), liveDeadline)
	w := openRecordArchive(t, 4096).NewWriter(ctx, archive.WriterConfig{Start: cfg.Start, Stored: func(h archive.Header, _ int64) { r.end.Store(&h.End) }})
	go func() {
		defer close(r.done)
		defer w.Close()
		r.err = Record(ctx, cfg, w, func(_ time.Time, idle bool) { r.idle.Store(idle) })
	}()
	t.Cleanup(func() { cancel(); <-r.done })
	return r
}

func (r *liveRecording) awaitEnd(t *testing.T, l *live) {
	t.Helper()
	wait.Until(t, "the archive reaches the end of the binlog", func() bool {
		select {
		case <-r.done:
			t.Fatal(r.err)
		default:
		}
		got, want := r.end.Load(), l.position(t)
		return got != nil && r.idle.Load() && got.File == want.File && got.Offset == want.Offset && fmt.Sprint(got.GTIDs) == fmt.Sprint(want.GTIDs)
	})
}

func TestRecord_Live(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	versions := lanes
	if os.Getenv("CDCD_TEST_ALL") != "" {
		versions = mysqltest.Versions()
	}
	for _, v := range versions {
		t.Run(fmt.Sprint(v), func(t *testing.T) {
			t.Parallel()
			l := onServer(t, mysqltest.Start(t, v))
			l.session(t, "CREATE TABLE t (id INT PRIMARY KEY)")
			stale := l.config(t)
			t.Run("the file was purged", func(t *testing.T) {
				l.session(t, "FLUSH BINARY LOGS")
				l.purge(t, l.position(t).File)
				l.session(t, "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)")
				startLiveRecording(t, stale).awaitEnd(t, l)
			})
			t.Run("idle dump by GTIDs", func(t *testing.T) {
				cfg := l.config(t)
				cfg.Start.File, cfg.Start.Offset = "", 0
				r := startLiveRecording(t, cfg)
				r.awaitEnd(t, l)
				l.session(t, "FLUSH BINARY LOGS")
				r.awaitEnd(t, l)
				l.killDumps(t)
				<-r.done
				if !Retryable(r.err) {
					t.Errorf("got %v, want a lost connection", r.err)
				}
			})
			t.Run("heartbeat among skipped GTIDs", func(t *testing.T) {
				early := l.position(t)
				l.session(t, "INSERT INTO t VALUES (3)")
				c := newRecorder(tailerOn(t, l.config(t), &fakeStream{}), &memoryChain{}, nil)
				if c.probeOffset(t.Context(), event.Heartbeat{File: early.File, Offset: early.Offset}) {
					t.Error("accepted an offset before a skipped transaction")
				}
			})
			t.Run("transactions were purged", func(t *testing.T) {
				l.purge(t, l.position(t).File)
				r := startLiveRecording(t, stale)
				<-r.done
				if !errors.Is(r.err, ErrPurged) || r.end.Load() != nil {
					t.Errorf("got %v and end %v, want ErrPurged and no segment", r.err, r.end.Load())
				}
			})
		})
	}
}

func TestRecord_ResetDuringIdleDump(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	l := reloadable{onServer(t, mysqltest.Start(t, mysqltest.MySQL97))}
	l.session(t, "CREATE TABLE t (id INT PRIMARY KEY)")
	l.reload(t, "")
	l.replicate(t, primaryUUID, 1, 2, 3)
	cfg := l.config(t)
	quick(&cfg)
	r := startLiveRecording(t, cfg)
	r.awaitEnd(t, l.live)
	l.reload(t, primaryUUID+":1-3")
	<-r.done
	if !errors.Is(r.err, ErrMoved) {
		t.Errorf("got %v, want ErrMoved", r.err)
	}
}
