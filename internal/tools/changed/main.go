// Command changed lints and tests the packages that a change can affect, for make test-changed:
//
//	[BASE=commit] changed [-n]
//
// The change is the difference between the working tree and its common ancestor with BASE. The
// default base is the upstream branch of main, or else main. The command runs in the repository's root.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
)

func main() {
	dryRun := flag.Bool("n", false, "only print the affected packages")
	flag.Parse()
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // make receives it too, and stops the test servers
	if err := run(context.Background(), os.Getenv("BASE"), *dryRun); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, base string, dryRun bool) error {
	if base == "" {
		base = defaultBase(ctx)
	}
	files, err := listChanges(ctx, base)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		fmt.Printf("no file has changed since %s; BASE=HEAD~1 tests the last commit\n", base)
		return nil
	}
	m, err := readModule(os.DirFS("."))
	if err != nil {
		return err
	}
	packages := m.affectedBy(files)
	fmt.Printf("the changes since %s affect %d of %d packages:\n  %s\n", base, len(packages), len(m.tests), strings.Join(packages, "\n  "))
	if dryRun {
		return nil
	}
	return runMake(ctx, chooseTargets(files), packages)
}

// runMake makes the targets for the packages in the given directories.
func runMake(ctx context.Context, targets, dirs []string) error {
	results, err := os.MkdirTemp("", "cdcd-results")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(results) }()
	args := []string{"--no-print-directory", "--keep-going", "--jobs=1", "RESULTS=" + results, "AFFECTED=./" + strings.Join(dirs, " ./")}
	cmd := exec.CommandContext(ctx, "make", append(args, targets...)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("make %s: %w", strings.Join(targets, " "), err)
	}
	return nil
}
