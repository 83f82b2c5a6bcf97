package main

import (
	"context"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/daemon"
	"cdcd/offsets"
)

const deleteHelp = `Delete a connector's configuration and target state. As in Kafka Connect, its
position is kept, and a new connector with the same name resumes from it.

First remove the connector's file from the connectors directory on every node.
Otherwise a node creates the connector again when it starts with a changed file or
a new data directory.`

func connectorsCommand() *cobra.Command {
	var config string
	cmd := newCommandGroup("connectors", "Manage connectors", "  cdcd connectors apply shop.json")
	addConfigFlag(cmd.PersistentFlags(), &config)
	target := func(t offsets.Target) func(daemon.Admin, context.Context, string) error {
		return func(g daemon.Admin, ctx context.Context, name string) error { return g.SetTarget(ctx, name, t) }
	}
	cmd.AddCommand(connectorsListCommand(&config),
		connectorCommand(&config, &cobra.Command{
			Use:     "delete NAME",
			Short:   "Delete a connector",
			Long:    deleteHelp,
			Example: "  cdcd connectors delete shop",
		}, daemon.Admin.Delete),
		connectorCommand(&config, &cobra.Command{
			Use:   "pause NAME",
			Short: "Pause a connector",
			Long: `Pause a connector until "cdcd connectors resume". It keeps its position. To change
the position, use "cdcd connectors stop" instead.`,
			Example: "  cdcd connectors pause shop",
		}, target(offsets.Paused)),
		connectorCommand(&config, &cobra.Command{
			Use:     "resume NAME",
			Short:   "Resume a paused, stopped or failed connector",
			Example: "  cdcd connectors resume shop",
		}, target(offsets.Running)),
		connectorCommand(&config, &cobra.Command{
			Use:   "restart NAME",
			Short: "Restart a connector",
			Long: `Restart a connector from its last committed position. For a paused or stopped
connector, use "cdcd connectors resume".`,
			Example: "  cdcd connectors restart shop",
		}, daemon.Admin.Restart),
		connectorCommand(&config, &cobra.Command{
			Use:   "stop NAME",
			Short: "Stop a connector",
			Long: `Stop a connector until "cdcd connectors resume". This is like "cdcd connectors pause",
but also allows "cdcd connectors offsets --set" to change the position.`,
			Example: "  cdcd connectors stop shop",
		}, target(offsets.Stopped)),
		connectorsSignalCommand(&config),
		connectorsApplyCommand(&config), connectorsShowCommand(&config), connectorsValidateCommand(&config), connectorsOffsetsCommand(&config))
	return cmd
}

func connectorCommand(config *string, cmd *cobra.Command, do func(g daemon.Admin, ctx context.Context, name string) error) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cobra.ExactArgs(1), connectorNames(config)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return withCluster(cmd.Context(), *config, func(ctx context.Context, c *cluster.Client) error { return do(daemon.NewAdmin(c), ctx, args[0]) })
	}
	return cmd
}

// connectorNames completes the name of a connector in a shell.
func connectorNames(config *string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) (names []cobra.Completion, _ cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		err := withCluster(cmd.Context(), *config, func(ctx context.Context, c *cluster.Client) error {
			v, err := c.View(ctx)
			names = slices.Sorted(maps.Keys(v.Connectors))
			return err
		})
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

func connectorsListCommand(config *string) *cobra.Command {
	return viewCommand(config, &cobra.Command{
		Use:   "list",
		Short: "List the connectors",
		Long: `List the connectors with their node, phase and lag. Run the command on a node.
For more detail, or from another machine, use "cdcd status".`,
		Example: "  cdcd connectors list --json",
	}, func(v cluster.View) any { return v.Connectors }, func(t io.Writer, _ *cluster.Client, v cluster.View) {
		printConnectors(t, v)
	})
}
