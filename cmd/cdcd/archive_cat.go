package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"cdcd/binlog"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
)

const archiveCatHelp = `Write archived transactions as one binlog file for mysqlbinlog or mariadb-binlog.
To view them, pipe the output to "mysqlbinlog -v -". The command fails at a gap.
The values of --from and --to are:

  TIME         before the first transaction that committed at or after this RFC 3339 time
  GTIDS        after this GTID set
  FILE:OFFSET  before the first transaction that starts at or after this position

The output is not encrypted and includes masked and excluded columns. It has
rows only for captured tables, so it does not replace a backup. Its offsets
differ from the server's. It includes transactions that a failover lost, and
omits XA branches prepared before --from. mysqlbinlog's message "Row event for
unknown table #281474976710655" is harmless.`

type archiveCatFlags struct {
	connectorSource
	from, to, resultFile string
}

func archiveCatCommand() *cobra.Command {
	var f archiveCatFlags
	cmd := &cobra.Command{
		Use:   "cat CONNECTOR",
		Short: "Export the archive as a binlog file",
		Long:  archiveCatHelp + archiveFileHelp,
		Example: `  cdcd archive cat shop --result-file shop.binlog
  cdcd archive cat shop --from 2026-12-24T10:00:00Z --to 2026-12-24T10:05:00Z --result-file shop.binlog`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return runArchiveCat(cmd, f) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.from, "from", "", "start at a time, a GTID set or file:offset instead of the archive's start")
	cmd.Flags().StringVar(&f.to, "to", "", "stop at a time, a GTID set or file:offset instead of the archive's end")
	cmd.Flags().StringVar(&f.resultFile, "result-file", "", "create this file, with mode 0600, instead of writing to standard output")
	return cmd
}

func runArchiveCat(cmd *cobra.Command, f archiveCatFlags) error {
	if f.resultFile == "" && screenOf(cmd.OutOrStdout()) != nil {
		return errors.New("cannot write a binlog to a terminal; use a pipe or --result-file")
	}
	return withArchive(cmd, f.connectorSource, func(a *archive.Archive, cfg config.Config) error {
		from, err := parseArchiveLimit(cfg.Flavor, f.from)
		if err != nil {
			return fmt.Errorf("--from %s: %w", f.from, err)
		}
		to, err := parseArchiveLimit(cfg.Flavor, f.to)
		if err != nil {
			return fmt.Errorf("--to %s: %w", f.to, err)
		}
		export := func(w io.Writer) error {
			return annotateDates(binlog.ExportArchive(cmd.Context(), a, w, from, to), f.from, f.to)
		}
		if f.resultFile == "" {
			return export(cmd.OutOrStdout())
		}
		if err := createPrivateFile(f.resultFile, export); err != nil {
			return err
		}
		printfTo(cmd.ErrOrStderr())("Wrote %s.\n", f.resultFile)
		return nil
	})
}

func parseArchiveLimit(flavor event.Flavor, text string) (limit archive.Limit, err error) {
	target := connector.Target(text)
	if isDate(text) && (flavor != event.MariaDB || target.IsTime()) {
		return limit, fmt.Errorf("a date needs a time and a time zone, such as %sT00:00:00Z", text)
	}
	if target.IsTime() {
		limit.Time, err = target.Time()
	} else if text != "" {
		limit.Position, err = binlog.ParsePosition(flavor, text)
	}
	if errors.Is(err, binlog.ErrBadGTID) {
		err = fmt.Errorf("%w; want a time such as 2026-12-24T10:00:00Z, a GTID set or file:offset", err)
	}
	return limit, err
}

func isDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

// annotateDates adds a hint to an error if a limit is both a date and a valid MariaDB GTID.
func annotateDates(err error, limits ...string) error {
	for _, text := range limits {
		if err != nil && isDate(text) {
			return fmt.Errorf("%w; %s was parsed as a GTID, so write a date as %[2]sT00:00:00Z", err, text)
		}
	}
	return err
}

// createPrivateFile never replaces a file, and removes the new one after an error.
func createPrivateFile(path string, write func(io.Writer) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("--result-file: %w", err)
	}
	if err := errors.Join(write(f), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
