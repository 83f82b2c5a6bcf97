package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/health/humanize"
	"cdcd/internal/large/largevalue"
	"cdcd/internal/large/storegc"
)

const storeGCHelp = `Delete a connector's stored large values that are older than the
grace period and that no retained Kafka record refers to. The command reads the
objects' topics completely, and deletes nothing if one cannot be read. The
connector may keep running, and an interrupted command is safe to repeat. Allow
200 MB of memory per million old objects.

References outside this Kafka cluster, such as in mirrored topics, are not seen.
Do not run the command if another cluster uses the same URL and connector name.
Objects that were written for Pulsar are never deleted.`

func storeCommand() *cobra.Command {
	cmd := newCommandGroup("store", "Manage the object store for large values", "  cdcd store gc shop --dry-run")
	cmd.AddCommand(storeGCCommand())
	return cmd
}

type storeGCFlags struct {
	connectorSource
	grace   string
	asJSON  bool
	options storegc.Options
}

// gcReport is the JSON output of cdcd store gc.
type gcReport struct {
	storegc.Summary
	Store   string   `json:"store"`
	Brokers []string `json:"brokers"`
	DryRun  bool     `json:"dryRun"`
}

func storeGCCommand() *cobra.Command {
	var f storeGCFlags
	cmd := &cobra.Command{
		Use:   "gc CONNECTOR",
		Short: "Delete unreferenced large values",
		Long:  storeGCHelp,
		Example: `  cdcd store gc shop --dry-run
  cdcd store gc shop --grace 30d --extra-topic orders.retry
  cdcd store gc old --file old.json --deleted-topic old.shop.orders`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runStoreGC(cmd, f) },
	}
	f.register(cmd)
	flags, o := cmd.Flags(), &f.options
	jsonFlags(cmd, &f.asJSON, "print the summary as JSON")
	flags.StringVar(&f.grace, "grace", "7d", "keep objects newer than this `duration`, such as 30d or 36h; at least 1d")
	flags.BoolVar(&o.DryRun, "dry-run", false, "print the summary without deleting anything")
	flags.StringSliceVar(&o.ExtraTopics, "extra-topic", nil, "also scan this `topic` for copied references (repeatable)")
	flags.StringSliceVar(&o.DeletedTopics, "deleted-topic", nil, "treat this `topic` as empty if it does not exist (repeatable)")
	flags.BoolVar(&o.SkipClusterCheck, "skip-cluster-check", false, "do not require the connector's state topic in the Kafka cluster")
	flags.DurationVar(&o.Timeout, "timeout", time.Minute, "how long to retry each Kafka request")
	return cmd
}

func runStoreGC(cmd *cobra.Command, f storeGCFlags) (err error) {
	ctx, o := cmd.Context(), f.options
	if o.Grace, err = parseGrace(f.grace); err != nil {
		return err
	}
	if err := o.Validate(); err != nil {
		return err
	}
	finder, err := f.newFinder(cmd)
	if err != nil {
		return err
	}
	cfg, target, err := finder.FindConnector(ctx, f.connector, f.file)
	if err != nil {
		return err
	}
	if cfg.SinkType != "" {
		return fmt.Errorf("nothing was deleted: connector %s writes to %s, which store gc cannot read; "+
			"expire the objects under %s with a lifecycle rule that outlasts the topics' retention and backlog",
			cfg.Name, cfg.SinkType, largevalue.Prefix(cfg.Name)+cfg.Large.Directory)
	}
	if cfg.Large.Store.URL == "" {
		return fmt.Errorf("connector %s has no cdcd.large.store.url or cdcd.store.url; for a store that it used earlier, pass that configuration with --file", cfg.Name)
	}
	store, err := objectstore.Open(ctx, cfg.Large.Store, s3store.Driver{})
	if err != nil {
		return err
	}
	defer store.Close()
	location := store.URL(largevalue.Prefix(cfg.Name))
	if !f.asJSON {
		printfTo(cmd.OutOrStdout())("store: %s\nKafka: %s\n", location, strings.Join(target.Brokers, ","))
	}
	progress := newStepProgress(cmd.ErrOrStderr())
	o.Now, o.Progress = time.Now(), progress.report
	summary, err := storegc.Run(ctx, store, target, o)
	progress.erase()
	if err != nil {
		return markInterrupted(ctx, err)
	}
	if f.asJSON {
		return printJSON(cmd.OutOrStdout(), gcReport{summary, location, target.Brokers, o.DryRun})
	}
	return printText(cmd.OutOrStdout(), formatGCSummary(summary, o.DryRun))
}

// parseGrace parses a Go duration or a whole number of days.
func parseGrace(s string) (time.Duration, error) {
	if number, ok := strings.CutSuffix(s, "d"); ok {
		if days, err := strconv.ParseUint(number, 10, 16); err == nil {
			return time.Duration(days) * 24 * time.Hour, nil
		}
	}
	d, err := time.ParseDuration(s)
	if err != nil {
		return 0, fmt.Errorf("--grace: invalid duration %q; use a value such as 7d or 36h", s)
	}
	return d, nil
}

func formatGCSummary(s storegc.Summary, dryRun bool) string {
	line := func(label string, c storegc.Count) string {
		return fmt.Sprintf("%-20s%s, %s\n", label, humanize.Plural(int(c.Objects), "object"), humanize.Bytes(c.Bytes))
	}
	action := "deleted:"
	if dryRun {
		action = "would delete:"
	}
	return fmt.Sprintf("%-20s%s in %s\n", "scanned:", humanize.Plural(int(s.Records), "record"), humanize.Plural(int(s.Topics), "topic")) +
		line("kept, recent:", s.Recent) + line("kept, referenced:", s.Referenced) + line("kept, unrecognized:", s.Unrecognized) + line(action, s.Garbage)
}
