package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/binlog"
	"cdcd/connector"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/base/message"
)

// resetFlags are the flags of cdcd offsets reset.
type resetFlags struct {
	offsetsFlags
	to  string
	yes bool
}

func offsetsResetCommand() *cobra.Command {
	var f resetFlags
	cmd := &cobra.Command{
		Use:   "reset --connector NAME --to last|kafka|now|TIME|GTIDS|FILE:OFFSET",
		Short: "Reset the position of a stopped connector",
		Long: `Set the position at which a connector resumes. On a single node, stop the daemon
first. In a cluster, leave the daemons running and stop the connector with
"cdcd connectors stop NAME". The values of --to are:

  last         the last position in the data directory, ignoring Kafka
  kafka        the position in Kafka's state topic, even if another cluster wrote it
               (not for a connector that writes to Pulsar)
  now          no position: start like a new connector, according to snapshot.mode
  TIME         the first transaction that committed at or after this RFC 3339 time
  GTIDS        the position after this GTID set
  FILE:OFFSET  this binlog position

TIME, GTIDS and FILE:OFFSET use the table definitions of that position, and also reach the
binlog archive. If those definitions cannot be proven, TIME is refused. The others then use the
current ones, and the connector stops at rows of a table that was altered later.

To import offsets from Debezium, use "cdcd connectors offsets --set" instead.`,
		Example: "  cdcd offsets reset --connector shop --to last\n  cdcd offsets reset --connector shop --to 2026-12-24T10:00:00Z",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return resetOffsets(cmd, f) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.to, "to", "", "new position: last, kafka, now, a time, a GTID set or file:offset")
	cmd.Flags().BoolVar(&f.yes, "yes", false, "skip the confirmation")
	markRequired(cmd, "to")
	return cmd
}

func resetOffsets(cmd *cobra.Command, f resetFlags) error {
	if strings.TrimSpace(f.to) == "" {
		return errors.New("--to: want last, kafka, now, a time, a GTID set or file:offset")
	}
	if to := connector.Target(f.to); to.IsTime() {
		if _, err := to.Time(); err != nil {
			return fmt.Errorf("--to %s: %w", f.to, err)
		}
	}
	return withStored(cmd, f.offsetsFlags, daemon.Edit, func(stored *daemon.StoredConnector) error { return confirmReset(cmd, stored, f) })
}

// confirmReset prints the current and new positions, and resets after confirmation.
func confirmReset(cmd *cobra.Command, stored *daemon.StoredConnector, f resetFlags) error {
	out := cmd.OutOrStdout()
	if err := printText(out, describeOffsets(stored.Offsets())); err != nil {
		return err
	}
	to := connector.Target(f.to)
	if to != connector.ToLast && to != connector.ToKafka && to != connector.ToNow {
		cmd.PrintErrln("Searching the binlog...")
	}
	plan, err := stored.Plan(cmd.Context(), to)
	if err != nil {
		if errors.Is(err, binlog.ErrBadGTID) {
			err = fmt.Errorf("%w; want last, kafka, now, a time such as 2026-12-24T10:00:00Z, a GTID set or file:offset", err)
		}
		return fmt.Errorf("--to %s: %w", f.to, err)
	}
	text := describeReset(stored.Offsets(), to, plan.State)
	if plan.Summary != "" {
		text = "\n" + plan.Summary + text
	}
	if err := printText(out, text); err != nil {
		return err
	}
	if err := confirm(cmd, f.yes, f.connector); err != nil {
		return err
	}
	if err := stored.Apply(cmd.Context(), plan); err != nil {
		return err
	}
	text = "Done. " + resumeHint(stored) + "\n"
	if stored.Offsets().SinkType == "" {
		text += "Once the connector has caught up, run cdcd verify " + message.ShellWord(stored.Name()) + " --repair.\n"
	}
	return printText(out, text)
}

// resumeHint returns the instruction for resuming the connector.
func resumeHint(stored *daemon.StoredConnector) string {
	if stored.Online() {
		return "Run cdcd connectors resume " + message.ShellWord(stored.Name()) + "."
	}
	return "Start the daemon."
}

// describeReset describes where the connector resumes after the reset, and which records are
// repeated or lost.
func describeReset(s connector.Offsets, to connector.Target, state event.State) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\nAfter the reset the next start %s.\n", describeStartDecision(s.After(state)))
	fmt.Fprintln(&b, resetWarning(to, state.Schema != 0))
	if s.Unread != nil {
		fmt.Fprintln(&b, "Kafka could not be read. If another deployment has written to the state topic, the next start fails.\n"+
			"In that case, repeat this command when Kafka is available.")
	}
	return b.String()
}

func resetWarning(to connector.Target, provenDefinitions bool) string {
	switch to {
	case connector.ToLast:
		return "Records after the new position are written again. Earlier records that the brokers have lost are not restored."
	case connector.ToKafka:
		return "The position in raft is discarded, and changes after the new position are read again. None is lost, but\n" +
			"those that are already in the data topics are duplicated."
	case connector.ToNow:
		return "Changes between the stored position and the next start are skipped. If snapshot.mode takes a snapshot, it publishes the rows that\n" +
			"exist then, but no deletes: consumers keep the rows that were deleted meanwhile. To remove them, repair the topics afterwards,\n" +
			"or see \"Delete stale rows\" in docs/guides/libraries.md before you start the connector."
	}
	if provenDefinitions {
		return "Changes after the position are written even if they were published before. Unpublished changes before it are skipped."
	}
	return "Rows are decoded with the current table definitions, so the connector stops at rows of a table that was altered\n" +
		"later. Changes after the position are written even if they were published before. Unpublished changes before\n" +
		"it are skipped."
}

// confirm asks the user to confirm by typing the connector's name, unless --yes was given.
func confirm(cmd *cobra.Command, yes bool, name string) error {
	if yes {
		return nil
	}
	if _, err := fmt.Fprint(cmd.OutOrStdout(), "Type the connector's name to continue: "); err != nil {
		return err
	}
	switch newAnswerReader(cmd.InOrStdin()).readLine(cmd.Context()) {
	case "":
		return errors.New("nothing was changed: no confirmation on standard input; type the connector's name, or pass --yes")
	case name:
		return nil
	}
	return errors.New("nothing was changed: the confirmation does not match the connector's name")
}
