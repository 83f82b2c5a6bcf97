package spill

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"cdcd/internal/problem"
)

// lettersSuffix ends the name of the file whose entries begin with a lower-case letter.
const lettersSuffix = ".3" + runsSuffix

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func add(t *testing.T, s *Sorter, entries ...string) {
	t.Helper()
	for _, e := range entries {
		must(t, s.Add([]byte(e)))
	}
}

func expect(t *testing.T, want []string, sorters ...*Sorter) {
	t.Helper()
	var got []string
	must(t, Merge(t.Context(), func(e []byte) error {
		got = append(got, string(e))
		return nil
	}, sorters...))
	if !slices.Equal(got, want) {
		t.Fatalf("got %d entries, want %d; the first are %.20q", len(got), len(want), got[:min(len(got), 9)])
	}
}

// open uses a buffer of one entry.
func open(t *testing.T, path, identity string, wantState int) *Sorter {
	t.Helper()
	var state int
	s, resumed, err := Open(path, identity, 1, &state)
	must(t, err)
	t.Cleanup(s.Close)
	if state != wantState || resumed != (wantState != 0) {
		t.Fatalf("state %d, resumed %v; want state %d", state, resumed, wantState)
	}
	return s
}

func TestMerge_SortsWithAnyBuffer(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	entries := []string{strings.Repeat("x", 3*blockSize)}
	for range 8000 {
		e := make([]byte, random.IntN(14))
		for i := range e {
			e[i] = "\x00\x00\x00a\xff"[random.IntN(5)]
		}
		entries = append(entries, string(e))
	}
	for _, limit := range []int{200, 50 << 10, 1 << 20} {
		dir := t.TempDir()
		a, b := New(dir, limit), New(dir, limit)
		t.Cleanup(a.Close)
		t.Cleanup(b.Close)
		add(t, a, entries[:7000]...)
		add(t, b, entries[7000:]...)
		for range 2 {
			expect(t, slices.Sorted(slices.Values(entries)), a, New(dir, limit), b)
		}
		if files, _ := os.ReadDir(dir); len(files) > 0 {
			t.Errorf("a temporary sorter left %v", files)
		}
	}
}

func TestOpen_DropsEntriesAfterCheckpoint(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	s := open(t, path, "one", 0)
	add(t, s, "c", "a")
	must(t, s.Checkpoint(1))
	add(t, s, "written", "buffered")

	s = open(t, path, "one", 1)
	add(t, s, "b")
	must(t, s.Checkpoint(2))
	expect(t, []string{"a", "b", "c"}, open(t, path, "one", 2))
	expect(t, nil, open(t, path, "two", 0))
}

func TestOpen_DiscardsDamagedFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	for _, suffix := range []string{lettersSuffix, checkpointSuffix} {
		for i, size := 0, 1; i < 2*size; i++ {
			s := open(t, path, "", 0)
			expect(t, nil, s)
			add(t, s, "b", "a")
			must(t, s.Checkpoint(1))
			s.Close()
			data, err := os.ReadFile(path + suffix)
			must(t, err)
			if size = len(data); i < size {
				data[i] ^= 1
			} else {
				data = data[:i-size]
			}
			must(t, os.WriteFile(path+suffix, data, 0o600))
		}
	}
	open(t, path, "", 0)
}

func TestCheckpoint_SurvivesFullDisk(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	path := filepath.Join(t.TempDir(), "s")
	s := open(t, path, "", 0)
	add(t, s, "a")
	must(t, s.Checkpoint(1))
	p := &s.parts[partOf(prefixOf([]byte("b")))]
	must(t, p.file.Close())
	p.file = full
	add(t, s, "b")
	if err := s.Checkpoint(2); !errors.Is(err, syscall.ENOSPC) || !strings.Contains(problem.Explain(err, "shop").Error(), "--work-dir") {
		t.Fatalf("got %v", err)
	}
	expect(t, []string{"a"}, open(t, path, "", 1))
}

func TestCheckpoint_FilesAreUnreadable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	s := open(t, path, "confidential identity", 0)
	add(t, s, "confidential entry")
	must(t, s.Checkpoint("confidential state"))
	for _, suffix := range []string{lettersSuffix, checkpointSuffix} {
		if data, err := os.ReadFile(path + suffix); err != nil || strings.Contains(string(data), "confidential") {
			t.Errorf("%s contains %q: %v", suffix, data, err)
		}
	}
}
