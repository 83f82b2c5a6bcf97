package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector"
	"cdcd/daemon"
	"cdcd/event"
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
		Use:   "reset --connector NAME --to last|kafka|now|GTIDS|FILE:OFFSET",
		Short: "Decide where a connector goes on that does not run",
		Long: "Decide where a connector goes on at the next start. On a single node, stop the daemon first.\n" +
			"In a cluster, leave the daemons running and stop the connector: cdcd connectors stop NAME.\n\n" +
			"  last         at the last position in the data folder, whatever Kafka says\n" +
			"  kafka        at the position in Kafka's state topic, whoever wrote it\n" +
			"  now          as at a first start: snapshot.mode says whether the rows that are there are copied\n" +
			"  GTIDS        after the transactions of this set\n" +
			"  FILE:OFFSET  at this place of the binlog, on a server without GTIDs or a MariaDB",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return resetOffsets(cmd, f) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.to, "to", "", "where to go on: last, kafka, now, a GTID set, or file:offset")
	cmd.Flags().BoolVar(&f.yes, "yes", false, "do not ask")
	require(cmd, "to")
	return cmd
}

func resetOffsets(cmd *cobra.Command, f resetFlags) error {
	if strings.TrimSpace(f.to) == "" {
		return errors.New("--to: want last, kafka, now, a GTID set or file:offset")
	}
	return withStored(cmd, f.offsetsFlags, daemon.Edit, func(stored *daemon.StoredConnector) error { return confirmReset(cmd, stored, f) })
}

// confirmReset says what is known and what will be, asks, and does it.
func confirmReset(cmd *cobra.Command, stored *daemon.StoredConnector, f resetFlags) error {
	out := cmd.OutOrStdout()
	if err := printText(out, describe(stored.Offsets())); err != nil {
		return err
	}
	to := connector.Target(f.to)
	state, err := stored.PlanReset(cmd.Context(), to)
	if err != nil {
		return fmt.Errorf("--to %s: %w", f.to, err)
	}
	if err := printText(out, consequences(stored.Offsets(), to, state)); err != nil {
		return err
	}
	if err := confirm(cmd, f.yes, f.connector); err != nil {
		return err
	}
	if err := stored.Reset(cmd.Context(), state); err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, "Done. "+resumeHint(stored))
	return err
}

// resumeHint says what has the connector go on.
func resumeHint(stored *daemon.StoredConnector) string {
	if stored.Online() {
		return "Run cdcd connectors resume " + stored.Name() + "."
	}
	return "Start the daemon."
}

// consequences says where the next start goes on after the reset, and what that
// costs.
func consequences(s connector.Offsets, to connector.Target, state event.State) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\nAfter the reset the next start %s.\n", verdict(s.After(state)))
	fmt.Fprintln(&b, cost(to))
	if s.Unread != nil {
		fmt.Fprintln(&b, "Kafka could not be read. If somebody else has written to the state topic meanwhile, the next start stops and says so:\n"+
			"then repeat this while Kafka answers.")
	}
	return b.String()
}

func cost(to connector.Target) string {
	switch to {
	case connector.ToLast:
		return "What was written to Kafka after that place is written again; what Kafka has lost before it stays lost."
	case connector.ToKafka:
		return "What raft knows is forgotten. What comes after that place is read again from the server: it is written twice where the data\n" +
			"topics hold it already, and not lost where they do not."
	case connector.ToNow:
		return "Changes between the stored position and that start are skipped. If snapshot.mode takes a snapshot, it publishes the rows that\n" +
			"exist then, but no deletes: consumers keep the rows that were deleted meanwhile. To remove them, see \"Delete stale rows\" in\n" +
			"docs/guides/libraries.md before you start the connector."
	}
	return "Tables must not have been altered between that place and now: they are read as they are now, and a change\n" +
		"from before an ALTER TABLE would be taken for one after it. Changes after the place that were written\n" +
		"already are written again, those before it that were not are left out."
}

// confirm has the connector's name typed, unless --yes has said so.
func confirm(cmd *cobra.Command, yes bool, name string) error {
	if yes {
		return nil
	}
	if _, err := fmt.Fprint(cmd.OutOrStdout(), "Type the connector's name to go on: "); err != nil {
		return err
	}
	line, err := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
	switch answer := strings.TrimSpace(line); {
	case answer == name:
		return nil
	case answer == "" && errors.Is(err, io.EOF):
		return errors.New("nothing was changed: there is no terminal to confirm at; give --yes")
	}
	return errors.New("nothing was changed: that is not the connector's name")
}
