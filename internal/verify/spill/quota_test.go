package spill

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func openShare(t *testing.T, q *Quota, name, version string) *Share {
	t.Helper()
	dir := filepath.Join(q.Dir, name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	return q.Open(Job{Dir: dir, Name: name, Version: version})
}

func fillSorter(s *Sorter, share *Share, megabytes int) (err error) {
	s.Share = share
	for i := 0; i < 1000*megabytes && err == nil; i++ {
		entry := make([]byte, 1000)
		_, _ = rand.Read(entry) // so that it does not compress
		err = s.Add(entry)
	}
	return err
}

func wantSpaceError(t *testing.T, err error, text string) {
	t.Helper()
	if _, ok := errors.AsType[*SpaceError](err); !ok || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %q", err, text)
	}
}

func TestQuota_CountsNamedAndTemporaryFiles(t *testing.T) {
	quota := &Quota{Dir: t.TempDir(), MaxBytes: 5e6}
	share := openShare(t, quota, "a", "")
	named, _, err := Open(filepath.Join(share.job.Dir, "a"), "", 1000, new(0))
	if err != nil || fillSorter(named, share, 2) != nil {
		t.Fatal("the first 2 MB do not fit", err)
	}
	named.Close()
	first, second := New(quota.Dir, 1000), New(quota.Dir, 1000)
	if err := fillSorter(first, share, 2); err != nil {
		t.Fatal(err)
	}
	wantSpaceError(t, fillSorter(second, openShare(t, quota, "b", ""), 2), "other verifications use 5 of 5 MB")
	first.Close()
	second.Close()
	if err := fillSorter(first, share, 2); err != nil {
		t.Errorf("closed sorters still count: %v", err)
	}
	first.Close()
}

func TestShare_KeepsItsClaim(t *testing.T) {
	quota := &Quota{Dir: t.TempDir(), MaxBytes: 5e6}
	fits, big := openShare(t, quota, "fits", ""), openShare(t, quota, "big", "")
	wantSpaceError(t, big.Claim(6e6), "need at least 6 MB, but the limit is 5 MB")
	if err := errors.Join(fits.Claim(3e6), big.Claim(1e6)); err != nil {
		t.Fatal(err)
	}
	first, second := New(quota.Dir, 1000), New(quota.Dir, 1000)
	defer first.Close()
	defer second.Close()
	wantSpaceError(t, fillSorter(first, big, 4), "other verifications use 3 of 5 MB")
	if err := fillSorter(second, fits, 2); err != nil {
		t.Errorf("the claimed space is gone: %v", err)
	}
}

func TestShare_RemembersOverflow(t *testing.T) {
	quota := &Quota{Dir: t.TempDir(), MaxBytes: 2e6}
	claim := func(version string, estimate int64) error {
		share := openShare(t, quota, "big", version)
		defer share.Close()
		return share.Claim(estimate)
	}
	share, sorter := openShare(t, quota, "big", "1"), New(quota.Dir, 1000)
	if err := share.Claim(1e6); err != nil {
		t.Fatal(err)
	}
	wantSpaceError(t, fillSorter(sorter, share, 3), "the limit is 2 MB")
	sorter.Close()
	share.Close()
	wantSpaceError(t, claim("1", 9e5), "the limit is 2 MB")
	if err := errors.Join(claim("1", 4e5), claim("2", 1e6)); err != nil {
		t.Errorf("a smaller or changed job is refused: %v", err)
	}
}
