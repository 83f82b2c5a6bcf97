package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/connector/signal"
)

const signalHelp = `Send a signal to a streaming connector on any node. The command returns once the
signal's effect is durable.

The types and their data are the same as in Debezium: execute-snapshot,
stop-snapshot, pause-snapshot, resume-snapshot, log and set-binlog-position.`

func connectorsSignalCommand(config *string) *cobra.Command {
	var m signal.Message
	cmd := &cobra.Command{
		Use:     "signal NAME --type TYPE [--data JSON]",
		Short:   "Send a signal to a connector",
		Long:    signalHelp,
		Example: `  cdcd connectors signal shop --type execute-snapshot --data '{"data-collections": ["shop.orders"]}'`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			m.ID = cmp.Or(m.ID, uuid.NewString())
			if _, err := m.Signal(); err != nil {
				return err
			}
			return withCluster(cmd.Context(), *config, func(ctx context.Context, c *cluster.Client) error {
				if err := c.Deliver(ctx, args[0], m.Text()); err != nil {
					return fmt.Errorf("signal %s: %w", m.ID, err)
				}
				_, err := fmt.Fprintf(cmd.OutOrStdout(), "Signal %s was accepted.\n", m.ID)
				return err
			})
		},
	}
	cmd.Flags().StringVar(&m.Type, "type", "", "signal type, such as execute-snapshot")
	cmd.Flags().StringVar(&m.Data, "data", "", "signal data as a JSON object")
	cmd.Flags().StringVar(&m.ID, "id", "", "signal id, which appears in notifications (default: a random UUID)")
	markRequired(cmd, "type")
	return cmd
}
