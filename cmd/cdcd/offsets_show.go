package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"cdcd/daemon"
	"cdcd/internal/reset/edit"
)

func offsetsShowCommand() *cobra.Command {
	var f stateFlags
	cmd := &cobra.Command{
		Use:   "show CONNECTOR",
		Short: "Show a connector's stored position",
		Long: `Show a connector's position in raft and in Kafka, and where it would resume.
For the position in Debezium's format, use "cdcd connectors offsets".
With Pulsar, only raft stores the position.`,
		Example: "  cdcd offsets show shop",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return showOffsets(cmd, f) },
	}
	f.register(cmd)
	return cmd
}

func showOffsets(cmd *cobra.Command, f stateFlags) error {
	return f.withState(cmd, daemon.Inspect, func(s stateAccess) error {
		p, err := s.listPositions(cmd.Context())
		if err != nil {
			return err
		}
		if f.asJSON {
			return printJSON(cmd.OutOrStdout(), p)
		}
		return printText(cmd.OutOrStdout(), fmt.Sprintf("%s  next start: %s\n", describeOffsets(p), p.Next.Description))
	})
}

// describeOffsets describes the positions stored in raft and in Kafka.
func describeOffsets(p edit.Positions) string {
	text := fmt.Sprintf("connector %s\n  raft:  %s\n", p.Connector, p.Raft.Description)
	if p.Sink != "" {
		return text + "  sink:  " + p.Sink + ", which stores no position\n"
	}
	return text + "  Kafka: " + p.Kafka.Description + "\n"
}
