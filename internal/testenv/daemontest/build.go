package daemontest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"cdcd/internal/oracle/mutant"
	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/machine"
)

// Binary builds cdcd as it is, once for each test process, and returns its path.
// The next run removes it.
func Binary() (string, error) {
	b, err := built()
	return b.path, err
}

var built = sync.OnceValues(func() (b binary, err error) {
	if b.dir, err = machine.TempDir(); err != nil {
		return b, err
	}
	b.path = filepath.Join(b.dir.Path, "cdcd")
	return b, share(context.Background(), b.path)
})

// binary keeps its folder, which is removed by others when nobody has it.
type binary struct {
	dir  *machine.Dir
	path string
}

// share builds cdcd in the cache, where go build links it anew only when it has changed
// since the last package was tested, and gives it a path of its own: the next build replaces
// the file in the cache.
func share(ctx context.Context, path string) error {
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
	text, err := os.ReadFile(from) // another disk
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o755)
}

// Build builds cdcd into a folder, with more flags of go build, and returns its
// path.
func Build(ctx context.Context, dir string, flags ...string) (string, error) {
	path := filepath.Join(dir, "cdcd")
	args := append([]string{"build", "-o", path}, flags...)
	build := exec.CommandContext(ctx, "go", append(args, "cdcd/cmd/cdcd")...)
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build cdcd: %w\n%s", err, out)
	}
	return path, nil
}

// BuildMutant builds cdcd with bugs. The binary is removed when the test ends.
func BuildMutant(t testing.TB, bugs ...mutant.Bug) (path string) {
	t.Helper()
	root, err := filepath.Abs("../../..") // tests run in a directory of internal/suite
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
