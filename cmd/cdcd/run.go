package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cdcd/daemon"
	"cdcd/internal/base/message"
)

func runCommand() *cobra.Command {
	var config string
	cmd := &cobra.Command{
		Use:   "run --config cdcd.yaml",
		Short: "Run the daemon",
		Long: `Run a node: join or create the cluster, load the connectors directory, and serve
HTTP. Logs are written to stderr as JSON. On SIGINT or SIGTERM, the node stores the
positions of its connectors and stops gracefully, or exits with 1 within 15 seconds.

Run it as the user that owns node.data. With a package, use "systemctl start cdcd".`,
		Example: "  cdcd run --config cdcd.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runDaemon(cmd.Context(), cmd, config)
		},
	}
	cmd.Flags().StringVar(&config, "config", "cdcd.yaml", "path of the daemon's configuration file")
	return cmd
}

func runDaemon(ctx context.Context, cmd *cobra.Command, path string) error {
	log := newLogger(cmd.ErrOrStderr(), normal)
	s, err := daemon.LoadSettings(path, log)
	if err != nil {
		return err
	}
	d, err := daemon.Start(ctx, s, log)
	if file, ok := errors.AsType[*fs.PathError](err); ok && errors.Is(file, fs.ErrPermission) && strings.HasPrefix(file.Path, s.Config.Node.Data) {
		return fmt.Errorf("%w; the node's user must own its data directory: chown -R %d %s", err, os.Geteuid(), message.ShellQuote(s.Config.Node.Data))
	}
	if err != nil {
		return err
	}
	err = d.Wait(ctx)
	log.Info("stopping")
	if err = errors.Join(err, d.Stop(ctx)); err == nil {
		log.Info("stopped gracefully")
	}
	return err
}

// exitTimeout is the time between SIGTERM and a forced exit. It exceeds the timeout of
// [daemon.Daemon.Stop], and also covers a start or a disk that hangs.
const exitTimeout = 14 * time.Second

// exitIfStuck ends the process exitTimeout after ctx has ended. That is as safe as a crash.
func exitIfStuck(ctx context.Context, stderr io.Writer, exit func(code int)) {
	<-ctx.Done()
	<-time.After(exitTimeout)
	// The write blocks if nothing reads the log.
	go func() {
		_, _ = fmt.Fprintf(stderr, "cdcd: the shutdown timed out after %v; connectors will resume from their stored positions\n", exitTimeout)
	}()
	<-time.After(100 * time.Millisecond)
	exit(1)
}
