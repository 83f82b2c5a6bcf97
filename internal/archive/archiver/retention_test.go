package archiver

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/test/env/mysqltest"
)

// countingBucket is a directory that replaces S3. It does not sync its files.
type countingBucket struct {
	objectstore.Store
	dir         string
	gets, lists atomic.Int64
}

func (b *countingBucket) Open(context.Context, objectstore.Config, objectstore.Location) (objectstore.Store, error) {
	return b, os.MkdirAll(filepath.Join(b.dir, "shop"), 0o755)
}

func (b *countingBucket) Put(_ context.Context, key string, r io.Reader) error {
	data, err := io.ReadAll(r)
	upload := filepath.Join(b.dir, "upload")
	return errors.Join(err, os.WriteFile(upload, data, 0o600), os.Rename(upload, filepath.Join(b.dir, key)))
}

func (b *countingBucket) Exists(_ context.Context, key string) (bool, error) {
	_, err := os.Stat(filepath.Join(b.dir, key))
	return err == nil, nil
}

func (b *countingBucket) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	b.gets.Add(1)
	return b.Store.Get(ctx, key)
}

func (b *countingBucket) List(ctx context.Context, prefix string) iter.Seq2[objectstore.Object, error] {
	b.lists.Add(1)
	return b.Store.List(ctx, prefix)
}

func TestArchiver_RequestsForABacklog(t *testing.T) {
	t.Parallel()
	f := newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011))
	bucket := &countingBucket{Store: objectstore.Directory(f.dir), dir: f.dir}
	f.settings.Store.URL, f.settings.S3, f.settings.SegmentBytes = "s3://bucket", bucket, 1
	f.configure(nil)
	start := f.store(f.end())
	f.start()
	f.server.Exec(t, "FOR i IN 1..350 DO INSERT INTO shop.a VALUES (i); END FOR")
	total := f.awaitEnd().Segments
	f.stop()
	if gets := bucket.gets.Load(); total < 1200 || gets > 50 {
		t.Fatalf("%d uploads needed %d downloads", total, gets)
	}

	f.settings.MaxAge = time.Nanosecond
	f.configure(nil)
	a, end := f.archiver, f.end()
	if _, err := a.configure(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(){
		"rewind":    func() { f.store(start) },
		"new owner": func() { f.stored.Owned = false },
		"edit":      func() { f.stored.Revision++ },
	} {
		f.store(end)
		stored := f.stored
		bucket.lists.Store(0)
		_, err := a.list(t.Context(), 0)
		change()
		_ = a.deleteBacklog(t.Context())
		if total -= 200; err != nil || len(f.segments()) != total || a.Status().Segments != total || bucket.lists.Load() != 1 || !a.listingDue() {
			t.Errorf("%s: got %v, %d listings and %d segments, want one and %d", name, err, bucket.lists.Load(), len(f.segments()), total)
		}
		f.stored = stored
	}
	if err := a.archive.CheckExists(t.Context(), archive.Name{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing segment: got %v", err)
	}

	bucket.lists.Store(0)
	f.start()
	f.await("the deletion of the backlog", func(s *Status) bool { return s.Listed && s.Segments < 10 })
	if lists := bucket.lists.Load(); lists > 4 || len(f.segments()) >= 10 {
		t.Errorf("%d listings left %d of %d segments", lists, len(f.segments()), total)
	}
}
