// Command python runs the tests' Python interpreter with the given arguments:
//
//	go run ./internal/tools/python -m ruff format .
package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/pythontest"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "python:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

func run(ctx context.Context, args []string) error {
	python, err := pythontest.Fetch(ctx, fetch.Announce)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, python, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return cmd.Run()
}
