package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"

	"github.com/spf13/cobra"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

// tailFlags are the flags of cdcd tail.
type tailFlags struct {
	source   sourceFlags
	snapshot bool
	from     string
	max      int
	format   formatFlag
}

func tailCommand() *cobra.Command {
	var f tailFlags
	cmd := &cobra.Command{
		Use:   "tail --mysql URL --tables db.table,…",
		Short: "Print changes to the terminal: no Kafka, no configuration, no state",
		Long: "Print changes to the terminal: no Kafka, no configuration, no state.\n\n" +
			"With --snapshot the rows that are there come first (op r), then the changes. A bar on\n" +
			"stderr says how far they are while stdout goes to a file or a pipe. Nothing is kept\n" +
			"of it: the next time all rows come again.\n\n" +
			"The formats avro, jsonschema and protobuf use a schema registry in memory, unless\n" +
			"--registry names another. Avro records are decoded and printed as JSON.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return tail(cmd, f) },
	}
	f.source.register(cmd)
	cmd.Flags().BoolVar(&f.snapshot, "snapshot", false, "first the rows that are there")
	cmd.Flags().StringVar(&f.from, "from", "now", "where to begin: now or earliest")
	cmd.Flags().IntVar(&f.max, "max", 0, "end after this many records, 0 for never")
	cmd.Flags().StringVar(&f.format.text, "format", pretty, formats()+"; or the class of a converter. Its options may follow: 'json schemas.enable=true'")
	cmd.Flags().StringVar(&f.format.registry, "registry", "", "URL of a schema registry, where the format needs one; your topics' own would keep the schemas (one in memory by default)")
	return cmd
}

func (f tailFlags) check() error {
	var errs []error
	if f.from != "now" && f.from != "earliest" {
		errs = append(errs, fmt.Errorf("--from %q: want now or earliest", f.from))
	}
	if f.snapshot && f.from != "now" {
		errs = append(errs, errors.New("--snapshot begins with the rows as they are now: leave --from out"))
	}
	if _, err := f.format.properties(); err != nil {
		errs = append(errs, err)
	}
	if f.max < 0 {
		errs = append(errs, errors.New("--max must not be negative"))
	}
	return errors.Join(errs...)
}

func (f tailFlags) properties() (map[string]string, error) {
	props, err := f.source.properties(f.source.firstDatabase())
	if err != nil {
		return nil, err
	}
	if f.snapshot {
		props["snapshot.mode"] = "initial"
	}
	if f.format.text == pretty {
		props["decimal.handling.mode"] = "string" // Debezium's default, which the others keep, is for programs
	}
	written, err := f.format.properties()
	maps.Copy(props, written)
	return props, err
}

// tail runs one connector with a terminal for a sink.
func tail(cmd *cobra.Command, f tailFlags) error {
	if err := f.check(); err != nil {
		return err
	}
	props, err := f.properties()
	if err != nil {
		return err
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	serving, stop := context.WithCancel(cmd.Context())
	defer stop()
	open, err := f.format.sink(serving, &tasks, props, cmd.OutOrStdout(), f.max)
	if err != nil {
		return err
	}
	screen := newTailScreen(cmd.OutOrStdout(), cmd.ErrOrStderr(), f.snapshot)
	cfg, err := daemon.ParseConnector(screen.log, config.Worker{}, "tail", props)
	if err != nil {
		return err
	}
	if err := checkLogin(cmd.Context(), cfg); err != nil {
		return err
	}
	c := connector.New(cfg, connector.Deps{
		Store: connector.NewMemory(event.State{}), Metrics: connector.NewMetrics(cfg.Name, nil), Logger: screen.log, Workers: 1, Earliest: f.from == "earliest",
		OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (connector.Sink, error) {
			return open(h), nil
		},
	})
	end := screen.watch(func() *snapshot.Status { return c.Status().Copy })
	err = c.Run(cmd.Context())
	if end(); errors.Is(err, target.ErrMax) {
		return nil
	}
	return err
}

// checkLogin returns why the server does not let the account in: whoever has typed it is there
// to correct it, while a connector waits and tries again.
func checkLogin(ctx context.Context, cfg config.Config) error {
	srv, err := source.Dial(ctx, cfg.Source())
	switch {
	case err == nil:
		return srv.Close()
	case errors.Is(err, source.ErrAccess), errors.Is(err, source.ErrTLS):
		return err
	}
	return nil
}
