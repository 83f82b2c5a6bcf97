package daemontest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/oracle/mutant"
)

// Binary builds cdcd from the current sources, once per test process, and returns its path. A
// later test run removes the file.
func Binary() (string, error) {
	b, err := buildOnce()
	return b.path, err
}

var buildOnce = sync.OnceValues(func() (b binary, err error) {
	if b.dir, err = machine.TempDir(); err != nil {
		return b, err
	}
	b.path = filepath.Join(b.dir.Path, "cdcd")
	return b, buildCached(context.Background(), b.path)
})

// binary is a built cdcd executable. It keeps its temporary directory locked, because other
// test processes remove unlocked ones.
type binary struct {
	dir  *machine.Dir
	path string
}

// buildCached builds cdcd and places the binary at path. It builds in the cache directory, so
// that go build can skip an up-to-date binary. The next build replaces the cached file, so path
// gets a hard link or a copy.
func buildCached(ctx context.Context, path string) error {
	cache, err := fetch.Dir()
	if err != nil {
		return err
	}
	dir := filepath.Join(cache, "built")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	lock, err := machine.Lock(ctx, filepath.Join(cache, "built.lock"))
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }()
	from, err := Build(ctx, dir)
	if err != nil {
		return err
	}
	if os.Link(from, path) == nil {
		return nil
	}
	text, err := os.ReadFile(from) // copy instead: a hard link cannot cross file systems
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o755)
}

// Build builds cdcd into dir with additional go build flags, and returns its path.
func Build(ctx context.Context, dir string, flags ...string) (string, error) {
	path := filepath.Join(dir, "cdcd")
	args := append([]string{"build", "-ldflags=-w", "-o", path}, flags...) // DWARF slows the linker
	build := exec.CommandContext(ctx, "go", append(args, "cdcd/cmd/cdcd")...)
	if slices.Contains(flags, "-race") {
		build.Env = append(build.Environ(), "CGO_ENABLED=1")
	}
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build cdcd: %w\n%s", err, out)
	}
	return path, nil
}

// BuildMutant builds cdcd with injected bugs. The binary is removed when the test ends.
func BuildMutant(t testing.TB, bugs ...mutant.Bug) (path string) {
	t.Helper()
	root, err := filepath.Abs("../../../..") // tests run in a directory of internal/test/suite
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	overlay, err := mutant.Overlay(root, dir, bugs...)
	if err != nil {
		t.Fatal(err)
	}
	if path, err = Build(t.Context(), dir, "-overlay", overlay); err != nil {
		t.Fatal(err)
	}
	return path
}

// BuildReworded builds cdcd with error messages that are only codes.
func BuildReworded(t testing.TB) (path string) {
	t.Helper()
	return BuildMutant(t, mutant.Reworded)
}
