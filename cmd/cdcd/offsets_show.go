package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"cdcd/daemon"
)

func offsetsShowCommand() *cobra.Command {
	var f offsetsFlags
	cmd := &cobra.Command{
		Use:   "show --connector NAME",
		Short: "Show a connector's stored position",
		Long: `Show a connector's position in raft and in Kafka, and where it would resume. On a
single node, stop the daemon first. For the position in Debezium's format, use
"cdcd connectors offsets". With Pulsar, only raft stores the position.`,
		Example: "  cdcd offsets show --connector shop",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return showOffsets(cmd, f) },
	}
	f.register(cmd)
	return cmd
}

func showOffsets(cmd *cobra.Command, f offsetsFlags) error {
	return withStored(cmd, f, daemon.Inspect, func(stored *daemon.StoredConnector) error {
		return printText(cmd.OutOrStdout(), fmt.Sprintf("%s  next start: %s\n", describeOffsets(stored.Offsets()), describeNextStart(stored.Offsets())))
	})
}
