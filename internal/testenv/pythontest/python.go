package pythontest

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/testenv/fetch"
)

//go:embed requirements.txt
var requirements string

// Interpreter returns the path of a Python that has what requirements.txt names. The
// test is skipped where this machine has no Python or cannot get the packages.
func Interpreter(t testing.TB) string {
	t.Helper()
	python, err := Fetch(t.Context(), fetch.Announce)
	if errors.Is(err, fetch.ErrUnavailable) {
		t.Skipf("no Python with confluent-kafka here: %v", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	return python
}

// Fetch is Interpreter without a test: the error is a [fetch.ErrUnavailable] where the
// machine cannot have one.
func Fetch(ctx context.Context, logf fetch.Logf) (string, error) {
	// An environment belongs to the Python that made it.
	id, err := exec.CommandContext(ctx, "python3", "-c", "import sys; print(sys.version, sys.base_prefix)").Output()
	if err != nil {
		return "", fmt.Errorf("%w: python3 does not run (install python3 and python3-venv): %w", fetch.ErrUnavailable, err)
	}
	env, err := fetch.Item{
		Name:   "python-venv",
		Recipe: strings.TrimSpace(string(id)) + "\n" + requirements,
		Make: func(ctx context.Context, dir string) (string, error) {
			logf("fetching confluent-kafka for Python, and what checks scripts")
			return "Python with confluent-kafka", fill(ctx, dir)
		},
	}.Get(ctx)
	return interpreter(env.Dir), err
}

// fill makes a virtual environment in dir. It is moved afterwards, so that only its
// interpreter works, and the commands beside it do not: python -m ruff, not ruff.
func fill(ctx context.Context, dir string) error {
	if out, err := exec.CommandContext(ctx, "python3", "-m", "venv", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: no virtual environment (install python3-venv): %w\n%s", fetch.ErrUnavailable, err, out)
	}
	pip := exec.CommandContext(ctx, interpreter(dir), "-m", "pip", "install",
		"--quiet", "--disable-pip-version-check", "--retries=1", "--requirement=/dev/stdin")
	pip.Stdin = strings.NewReader(requirements)
	if out, err := pip.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: pip cannot get the packages: %w\n%s", fetch.ErrUnavailable, err, out)
	}
	return nil
}

func interpreter(env string) string { return filepath.Join(env, "bin", "python") }
