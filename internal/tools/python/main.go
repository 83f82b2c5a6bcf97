// Command python runs the Python of the tests, with the arguments that it is given:
//
//	go run ./internal/tools/python -m ruff format .
//
// Where the machine cannot have it, it says so and succeeds: the tests that need it are
// skipped there, too.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"

	"cdcd/internal/testenv/fetch"
	"cdcd/internal/testenv/pythontest"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "python:", err)
		stop()
		os.Exit(1) //nolint:gocritic // the only deferred call was just made
	}
}

func run(ctx context.Context, args []string) error {
	python, err := pythontest.Fetch(ctx, fetch.Announce)
	if errors.Is(err, fetch.ErrUnavailable) {
		fmt.Fprintln(os.Stderr, "python: skipped:", err)
		return nil
	}
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, python, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return cmd.Run()
}
