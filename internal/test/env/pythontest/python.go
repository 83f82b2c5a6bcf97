package pythontest

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/fetch"
)

//go:embed requirements.txt
var requirements string

// Interpreter returns the path of a Python interpreter with the packages in requirements.txt.
// It skips the test if Python or the packages are unavailable.
func Interpreter(t testing.TB) string {
	t.Helper()
	python, err := Fetch(t.Context(), fetch.Announce)
	fetch.Require(t, err)
	return python
}

// Fetch is like Interpreter, but returns [fetch.ErrUnavailable] instead of skipping a test.
func Fetch(ctx context.Context, logf fetch.Logf) (string, error) {
	if err := fetch.CheckIntegration("Python"); err != nil {
		return "", err
	}
	// Include the Python installation in the cache key, because a virtual environment works
	// only with the installation that created it.
	id, err := exec.CommandContext(ctx, "python3", "-c", "import sys; print(sys.version, sys.base_prefix)").Output()
	if err != nil {
		return "", fmt.Errorf("%w: python3 does not run (install python3 and python3-venv): %w", fetch.ErrUnavailable, err)
	}
	env, err := fetch.Item{
		Name:   "python-venv",
		Recipe: strings.TrimSpace(string(id)) + "\n" + requirements,
		Make: func(ctx context.Context, dir string) (string, error) {
			logf("fetching confluent-kafka, ruff and mypy for Python")
			return "Python with confluent-kafka", createVenv(ctx, dir)
		},
	}.Get(ctx)
	return interpreterPath(env.Dir), err
}

// createVenv creates a virtual environment in dir. Package fetch renames dir afterwards, which
// breaks the absolute paths in its bin scripts, so callers must run "python -m ruff" instead of
// "ruff".
func createVenv(ctx context.Context, dir string) error {
	if out, err := exec.CommandContext(ctx, "python3", "-m", "venv", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: cannot create a virtual environment (install python3-venv): %w\n%s", fetch.ErrUnavailable, err, out)
	}
	pip := exec.CommandContext(ctx, interpreterPath(dir), "-m", "pip", "install",
		"--quiet", "--disable-pip-version-check", "--retries=1", "--requirement=/dev/stdin")
	pip.Stdin = strings.NewReader(requirements)
	if out, err := pip.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: pip cannot get the packages: %w\n%s", fetch.ErrUnavailable, err, out)
	}
	return nil
}

func interpreterPath(env string) string { return filepath.Join(env, "bin", "python") }
