package archiver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/test/env/mysqltest"
)

func TestArchiver_EditsKeepOrReportChanges(t *testing.T) {
	t.Parallel()
	f := newFixture(t, mysqltest.Start(t, mysqltest.MySQL97))
	data := t.TempDir()
	configure := func(dir, tables string) {
		f.dir, f.settings.Store.URL = dir, "file://"+dir
		cfg := f.parse(map[string]string{"table.include.list": tables})
		cfg.DataDir = data
		f.locked(func() { f.cfg, f.stored.Revision = cfg, cfg.Revision })
		f.start()
	}
	first := f.dir
	f.store(f.end())
	configure(first, "shop.a")
	f.insert("a", "one")
	f.awaitEnd()
	f.purge()
	f.awaitEnd()
	f.stop()

	// The server still has the change that the reverted list omitted.
	before := f.end()
	f.insert("a", "two")
	configure(first, "shop.b")
	f.awaitEnd()
	f.stop()
	configure(first, "shop.a")
	f.insert("a", "three")
	f.awaitEnd()
	f.expectValues(before, "two", "three")
	f.await("the record of the store", func(*Status) bool { return readStores(data, f.settings)[0].URL == "file://"+first })
	f.stop()

	// A copy is not abandoned.
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(first)); err != nil {
		t.Fatal(err)
	}
	configure(copied, "shop.a")
	f.await("the record of the copy", func(*Status) bool { return readStores(data, f.settings)[0].URL == "file://"+copied })
	f.stop()

	configure(t.TempDir(), "shop.a")
	f.await("the warning", func(s *Status) bool { return len(s.Abandoned) == 1 && strings.Contains(s.Abandoned[0].Text, copied) })
	f.stop()
	if found := FindAbandoned(t.Context(), data, f.settings); len(found) != 1 {
		t.Errorf("after a restart: got %v, want one warning", found)
	}
	if err := os.RemoveAll(filepath.Join(copied, "shop")); err != nil {
		t.Fatal(err)
	}
	if found := FindAbandoned(t.Context(), data, f.settings); len(found) > 0 {
		t.Errorf("after the deletion: %v", found)
	}
}

func TestListAbandoned_BucketExpires(t *testing.T) {
	data, now := t.TempDir(), time.Now()
	cfg := archive.Config{Store: objectstore.Config{URL: "file://" + t.TempDir()}, Prefix: "shop/", MaxAge: time.Hour}
	bucket := usedStore{storeLocation: storeLocation{URL: "s3://bucket"}, Chain: archive.ChainID{Number: 1}, Abandoned: now}
	if err := writeStores(data, cfg, []usedStore{bucket}); err != nil {
		t.Fatal(err)
	}
	for age, want := range map[time.Duration]int{time.Minute: 1, 2 * time.Hour: 0} {
		if got, err := listAbandoned(t.Context(), data, cfg, now.Add(age)); err != nil || len(got) != want {
			t.Errorf("after %s: got %v, %v; want %d stores", age, got, err, want)
		}
	}
}
