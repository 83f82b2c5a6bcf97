package main

import (
	"cmp"
	"fmt"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"cdcd/connector/signal"
)

const signalHelp = `Send a signal to a streaming connector on any node. The command returns once the
signal's effect is durable. To start or cancel a snapshot, use "cdcd snapshot".

The types and their data are the same as in Debezium: execute-snapshot,
stop-snapshot, pause-snapshot, resume-snapshot, log and set-binlog-position.`

func connectorsSignalCommand(config *string) *cobra.Command {
	var m signal.Message
	cmd := controlCommand(config, &cobra.Command{
		Use:   "signal CONNECTOR --type TYPE [--data JSON]",
		Short: "Send a signal to a connector",
		Long:  signalHelp,
		Example: `  cdcd connectors signal shop --type pause-snapshot
  cdcd connectors signal shop --type log --data '{"message": "reached {}"}'`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config),
	}, func(cmd *cobra.Command, c connectorControl, args []string) error {
		m.ID = cmp.Or(m.ID, uuid.NewString())
		if _, err := m.Signal(); err != nil {
			return err
		}
		if err := c.sendSignal(cmd.Context(), args[0], m); err != nil {
			return fmt.Errorf("signal %s: %w", m.ID, err)
		}
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "Signal %s was accepted.\n", m.ID)
		return err
	})
	cmd.Flags().StringVar(&m.Type, "type", "", "signal type, such as execute-snapshot")
	cmd.Flags().StringVar(&m.Data, "data", "", "signal data as a JSON object")
	cmd.Flags().StringVar(&m.ID, "id", "", "signal id, which appears in notifications (default: a random UUID)")
	markRequired(cmd, "type")
	return cmd
}
