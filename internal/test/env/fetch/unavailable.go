package fetch

import (
	"errors"
	"fmt"
	"os/exec"
	"testing"

	"cdcd/internal/test/env/tier"
)

// ErrUnavailable indicates that the machine lacks a prerequisite. A test skips on this error.
// The test runner then names the test and fails.
var ErrUnavailable = errors.New("not available on this machine")

// deferredError reports an integration that the current tier does not use.
type deferredError struct{ name string }

func (e deferredError) Error() string { return "a test with " + e.name + " " + tier.Deferred }
func (deferredError) Unwrap() error   { return ErrUnavailable }

// CheckIntegration returns an error that wraps ErrUnavailable if the current tier uses no
// integrations. The error includes the integration's name.
func CheckIntegration(name string) error {
	if tier.Integrations() {
		return nil
	}
	return deferredError{name}
}

// Require skips the test if err wraps ErrUnavailable, and fails it on any other error.
func Require(t testing.TB, err error) {
	t.Helper()
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Command returns the path of an installed program, or skips the test. Every program counts as
// an integration, so that make test does not depend on it.
func Command(t testing.TB, name string) string {
	t.Helper()
	Require(t, CheckIntegration(name))
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%v: no %s", ErrUnavailable, name)
	}
	return path
}

// requireCommands returns ErrUnavailable, with the packages to install, if a command is
// missing.
func requireCommands(packages string, commands ...string) error {
	for _, c := range commands {
		if _, err := exec.LookPath(c); err != nil {
			return fmt.Errorf("%w: no %s (install %s)", ErrUnavailable, c, packages)
		}
	}
	return nil
}
