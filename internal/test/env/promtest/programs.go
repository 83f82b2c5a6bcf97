package promtest

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"cdcd/internal/test/env/fetch"
)

// Fetch downloads Prometheus and promtool unless they are cached, and returns their version.
func Fetch(ctx context.Context) (string, error) {
	entry, err := download(ctx)
	return entry.Got, err
}

func download(ctx context.Context) (fetch.Entry, error) {
	const suite = "trixie"
	return fetch.Item{Name: "prometheus", Recipe: suite, Make: func(ctx context.Context, dir string) (string, error) {
		return fetch.Debian(ctx, dir, suite, "prometheus", "promtool")
	}}.Get(ctx)
}

// Promtool runs promtool with the given standard input, and returns its combined output.
func Promtool(t testing.TB, input string, args ...string) (string, error) {
	t.Helper()
	cmd := command(t, "promtool", args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func command(t testing.TB, program string, args ...string) *exec.Cmd {
	t.Helper()
	entry, err := download(t.Context())
	fetch.Require(t, err)
	line, err := fetch.DebianProgram(entry.Dir, program, args...)
	must(t, err)
	return exec.CommandContext(t.Context(), line[0], line[1:]...)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
