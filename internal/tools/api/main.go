// Command api reports incompatible changes of the exported API since each release, and new
// exported names that additions.txt lacks. It ignores internal packages, and prints nothing if
// there are no such changes.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/suite/released"
)

func main() {
	list := flag.Bool("list", false, "print the exported names instead of checking them")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, *list); err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

func run(ctx context.Context, list bool) error {
	names, err := listNames(ctx)
	if err != nil {
		return err
	}
	if list {
		fmt.Println(strings.Join(names, "\n"))
		return nil
	}
	err = checkAdditions(names)
	for _, release := range released.All() {
		err = errors.Join(err, compareWithRelease(ctx, release))
	}
	return err
}

// compareWithRelease returns an error that lists the incompatible changes since a release.
func compareWithRelease(ctx context.Context, release released.Release) error {
	names, err := release.API(ctx)
	if errors.Is(err, fetch.ErrUnavailable) {
		fmt.Println("skipping the API compatibility check:", err)
		return nil
	}
	if err != nil {
		return err
	}
	changes, err := runApidiff(ctx, "-m", names, "cdcd")
	if err != nil {
		return err
	}
	if changes, err = followMoves(ctx, release, changes); err != nil {
		return err
	}
	// Ignore offsets.Newest: it always names the latest compatibility level, so its value is
	// expected to change between releases.
	changes = slices.DeleteFunc(changes, func(line string) bool { return strings.HasPrefix(line, "- ./offsets.Newest: value changed ") })
	if len(changes) > 0 {
		return fmt.Errorf("incompatible changes since release %s; keep the old names in deprecated.go\n%s", release, strings.Join(changes, ""))
	}
	return nil
}

// runApidiff returns a line for each incompatible change.
func runApidiff(ctx context.Context, args ...string) ([]string, error) {
	changes, err := runCommand(ctx, slices.Concat(released.Apidiff(), []string{"-incompatible"}, args)...)
	return slices.Collect(strings.Lines(changes)), err
}

// runCommand returns the standard output of a command.
func runCommand(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var stderr strings.Builder
	cmd.Stderr = &stderr // stderr also lists skipped packages, so show it only on failure
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, stderr.String())
	}
	return string(out), nil
}
