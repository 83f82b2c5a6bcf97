package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"cdcd/event"
	"cdcd/internal/panics"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "cdcd:", event.PrintableLines(err.Error()))
		stop()
		os.Exit(exitCode(err)) //nolint:gocritic // the only deferred call was just made
	}
}

// exitCode is 2 where the command line is wrong of a command that says so, and otherwise 1.
func exitCode(err error) int {
	if _, misused := errors.AsType[usageError](err); misused {
		return 2
	}
	return 1
}

// run executes one command line; it is all of main that tests can call.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) (err error) {
	defer panics.RecoverAbort(&err)
	root := &cobra.Command{
		Use:           "cdcd",
		Short:         "Change data capture from MySQL and MariaDB to Kafka, with Debezium's events",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.AddCommand(runCommand(), checkCommand(), tailCommand(), devCommand(), clusterCommand(), connectorsCommand(), statusCommand(), offsetsCommand(), schemaCommand(), versionCommand(), manCommand())
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err = root.ExecuteContext(ctx)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = nil // asked to stop
	}
	return err
}

// newCommandGroup returns a parent for subcommands. Run by itself, it prints its help.
func newCommandGroup(use, short string) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
}
