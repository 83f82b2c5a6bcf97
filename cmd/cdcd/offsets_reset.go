package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"cdcd/connector"
	"cdcd/internal/base/message"
	"cdcd/internal/reset/edit"
)

// resetFlags are the flags of cdcd offsets reset.
type resetFlags struct {
	editFlags
	to string
}

func offsetsResetCommand() *cobra.Command {
	var f resetFlags
	cmd := &cobra.Command{
		Use:   "reset CONNECTOR --to last|kafka|now|TIME|GTIDS|FILE:OFFSET",
		Short: "Reset the position of a stopped connector",
		Long: `Set the position at which a connector resumes. First stop it with
"cdcd connectors stop CONNECTOR"; the other connectors keep running.
The values of --to are:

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
		Example: "  cdcd offsets reset shop --to last\n  cdcd offsets reset shop --to 2026-12-24T10:00:00Z",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return resetOffsets(cmd, f) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.to, "to", "", "new position: last, kafka, now, a time, a GTID set or file:offset")
	markRequired(cmd, "to")
	return cmd
}

func resetOffsets(cmd *cobra.Command, f resetFlags) error {
	r := edit.Reset{To: connector.Target(f.to)}
	if err := r.Validate(); err != nil {
		return fmt.Errorf("--%w", err)
	}
	return f.editState(cmd, func(s stateAccess) (*edit.Change, error) {
		positions, err := s.listPositions(cmd.Context())
		if err != nil {
			return nil, err
		}
		if err := printText(cmd.OutOrStdout(), describeOffsets(positions)); err != nil {
			return nil, err
		}
		if r.To != connector.ToLast && r.To != connector.ToKafka && r.To != connector.ToNow {
			cmd.PrintErrln("Searching the binlog...")
		}
		change, err := f.confirmChange(cmd, s, r)
		if err != nil {
			return nil, err
		}
		text := "Done. " + f.resumeHint(s) + "\n"
		if positions.Sink == "" {
			text += "Once the connector has caught up, run " + message.Command("verify", "--repair --restart", f.connector) + ".\n"
		}
		return change, printText(cmd.OutOrStdout(), text)
	})
}
