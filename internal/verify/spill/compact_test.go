package spill

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
)

// version returns an entry that supersedes the earlier versions of its key.
func version(key, n int) string {
	hash := rand.New(rand.NewPCG(uint64(key), 0)).Uint64()
	return string(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, hash), uint32(n)))
}

func openVersions(t *testing.T, path string) (_ *Sorter, added int) {
	t.Helper()
	s, _, err := Open(path, "", 50<<10, &added)
	must(t, err)
	t.Cleanup(s.Close)
	s.Supersedes = func(entry, previous []byte) bool { return prefixOf(entry) == prefixOf(previous) }
	return s, added
}

func TestCompact_FilesGrowWithKeys(t *testing.T) {
	const keys, versions = 40_000, 4
	dir := t.TempDir()
	s, _ := openVersions(t, filepath.Join(dir, "s"))
	var unique, peak int64
	for n, restart := 0, keys; n < keys*versions; n++ {
		if s.NeedsCompaction() {
			must(t, s.Compact(t.Context(), n))
			peak = max(peak, measureFiles(dir))
		}
		if n == keys {
			unique = measureFiles(dir)
		}
		if n == restart { // as after a kill, which loses the entries after the last compaction
			s.Close()
			s, n = openVersions(t, filepath.Join(dir, "s"))
			restart += keys * 2 / 3
		}
		add(t, s, version(n%keys, n))
	}
	if peak > unique*7/4 {
		t.Errorf("the files took %d bytes, and %d with one entry for each key", peak, unique)
	}
	var want, last []string
	for n := keys * (versions - 1); n < keys*versions; n++ {
		want = append(want, version(n%keys, n))
	}
	must(t, Merge(t.Context(), func(entry []byte) error {
		if n := len(last); n > 0 && s.Supersedes(entry, []byte(last[n-1])) {
			last = last[:n-1]
		}
		last = append(last, string(entry))
		return nil
	}, s))
	slices.Sort(want)
	if !slices.Equal(last, want) {
		t.Errorf("the %d last entries are not the %d that were added", len(last), len(want))
	}
}

func TestCompact_FailureKeepsEntries(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	s, _ := openVersions(t, path)
	want := []string{"\x00 first key", "\x00 second key", "third key"}
	for i, entry := range want {
		add(t, s, entry)
		must(t, s.Checkpoint(i))
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Compact(ctx, 0); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if err := s.Compact(t.Context(), func() {}); err == nil {
		t.Error("the checkpoint did not fail")
	}
	expect(t, want, s)
	reopened, _ := openVersions(t, path)
	expect(t, want, reopened)
}
