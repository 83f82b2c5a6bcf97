package main

import (
	"context"
	"errors"
	"fmt"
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
	letters  bool
	from     string
	max      int
	format   formatFlag
}

func tailCommand() *cobra.Command {
	var f tailFlags
	cmd := &cobra.Command{
		Use:   "tail --mysql URL --tables db.table,…",
		Short: "Print row changes to the terminal",
		Long: `Print row changes to the terminal. The command needs no Kafka or configuration
file, and stores no state. To try out a Kafka consumer, use "cdcd dev".

With --snapshot, every run first prints the existing rows (op r). If stdout is
redirected, the snapshot's progress appears on stderr.

For an IAM login, the URL also accepts iamRegion, iamHost and iamDefaultPort. On
Linux, SSL_CERT_FILE can name a CA bundle.

The formats avro, jsonschema and protobuf use an in-memory schema registry, unless
--registry is set. Avro records are decoded and printed as JSON; Protobuf is not.
The format extjson needs the option apicurio.registry.url.`,
		Example: `  cdcd tail --mysql 'mysql://cdcd:${env:CDCD_PASSWORD}@db.example:3306' --tables shop.orders
  cdcd tail --mysql 'mysql://cdcd:${env:CDCD_PASSWORD}@db.example:3306' --tables shop.orders --snapshot --format json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runTail(cmd, f) },
	}
	f.source.register(cmd)
	cmd.Flags().BoolVar(&f.snapshot, "snapshot", false, "snapshot the existing rows first")
	cmd.Flags().BoolVar(&f.letters, "dead-letters", false, "print a dead letter for a row that a transform or the format rejects, instead of stopping")
	cmd.Flags().StringVar(&f.from, "from", "now", "start position: now or earliest")
	cmd.Flags().IntVar(&f.max, "max", 0, "exit after this many records (default: no limit)")
	cmd.Flags().StringVar(&f.format.text, "format", pretty, formatNames()+", or a converter class; options may follow, as in 'json schemas.enable=true'")
	cmd.Flags().StringVar(&f.format.registry, "registry", "", "URL of the schema registry; registered schemas remain there after exit (default: an in-memory registry)")
	return cmd
}

func (f tailFlags) validate() error {
	var errs []error
	if f.from != "now" && f.from != "earliest" {
		errs = append(errs, fmt.Errorf("--from %q: must be now or earliest", f.from))
	}
	if f.snapshot && f.from != "now" {
		errs = append(errs, errors.New("--snapshot cannot be combined with --from: a snapshot reads the current rows"))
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
	props, err := f.source.propertiesWith(f.source.firstDatabase(), f.snapshot, f.format)
	if err != nil {
		return nil, err
	}
	if f.letters {
		props["cdcd.dead.letter.topic"] = "cdcd-dead-letters"
	}
	if f.format.isPretty() {
		props["decimal.handling.mode"] = "string" // the default, base64, is not human-readable
	}
	return props, nil
}

// runTail runs one connector that prints its records.
func runTail(cmd *cobra.Command, f tailFlags) error {
	if err := f.validate(); err != nil {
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
	open, err := f.format.newSinkFactory(serving, &tasks, props, cmd.OutOrStdout(), f.max)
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
	end := screen.watchSnapshot(func() *snapshot.Status { return c.Status().Copy })
	err = c.Run(cmd.Context())
	end()
	if errors.Is(err, target.ErrMax) {
		return nil
	}
	return err
}

// checkLogin logs in to the database server, so that authentication and TLS errors end the
// command immediately. The connector would keep retrying them, but an interactive user can
// correct the command.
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
