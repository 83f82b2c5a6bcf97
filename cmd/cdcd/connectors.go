package main

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/internal/base/message"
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
	cmd.AddCommand(connectorsListCommand(&config),
		connectorCommand(&config, &cobra.Command{
			Use:     "delete CONNECTOR",
			Short:   "Delete a connector",
			Long:    deleteHelp,
			Example: "  cdcd connectors delete shop",
		}, deleteAction),
		connectorCommand(&config, &cobra.Command{
			Use:   "pause CONNECTOR",
			Short: "Pause a connector",
			Long: `Pause a connector until "cdcd connectors resume". It keeps its position. To change
the position, use "cdcd connectors stop" instead.`,
			Example: "  cdcd connectors pause shop",
		}, targetAction(offsets.Paused, "Paused")),
		connectorCommand(&config, &cobra.Command{
			Use:     "resume CONNECTOR",
			Short:   "Resume a paused, stopped or failed connector",
			Example: "  cdcd connectors resume shop",
		}, targetAction(offsets.Running, "Resumed")),
		connectorCommand(&config, &cobra.Command{
			Use:   "restart CONNECTOR",
			Short: "Restart a connector",
			Long: `Restart a connector from its last committed position. For a paused or stopped
connector, use "cdcd connectors resume".`,
			Example: "  cdcd connectors restart shop",
		}, restartAction),
		connectorCommand(&config, &cobra.Command{
			Use:   "stop CONNECTOR",
			Short: "Stop a connector",
			Long: `Stop a connector until "cdcd connectors resume". This is like "cdcd connectors pause",
but also allows "cdcd connectors offsets --set" to change the position.`,
			Example: "  cdcd connectors stop shop",
		}, targetAction(offsets.Stopped, "Stopped")),
		connectorsSignalCommand(&config),
		connectorsApplyCommand(&config), connectorsShowCommand(&config), connectorsValidateCommand(&config), connectorsOffsetsCommand(&config))
	return cmd
}

// connectorAction changes a connector. Its confirmation is valid only without an error.
type connectorAction func(ctx context.Context, c connectorControl, name string) (confirmation string, err error)

func targetAction(t offsets.Target, verb string) connectorAction {
	return func(ctx context.Context, c connectorControl, name string) (string, error) {
		return verb + " connector " + name + ".", c.setTarget(ctx, name, t)
	}
}

func deleteAction(ctx context.Context, c connectorControl, name string) (string, error) {
	return "Deleted connector " + name + ". Its position is kept.", c.deleteConnector(ctx, name)
}

func restartAction(ctx context.Context, c connectorControl, name string) (string, error) {
	target, err := c.restart(ctx, name)
	if target != offsets.Running.String() {
		return "Connector " + name + " remains " + target + ". Start it with " + message.Command("connectors resume", "", name) + ".", err
	}
	return "Restarted connector " + name + ".", err
}

func connectorCommand(config *string, cmd *cobra.Command, do connectorAction) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = cobra.ExactArgs(1), connectorNames(config)
	return controlCommand(config, cmd, func(cmd *cobra.Command, c connectorControl, args []string) error {
		confirmation, err := do(cmd.Context(), c, args[0])
		if err == nil {
			printfTo(cmd.OutOrStdout())("%s\n", confirmation)
		}
		return err
	})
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
	var asJSON bool
	cmd := controlCommand(config, &cobra.Command{
		Use:     "list",
		Short:   "List the connectors",
		Long:    `List the connectors with their node, phase and lag. For more detail, use "cdcd status".`,
		Example: "  cdcd connectors list --json",
		Args:    cobra.NoArgs,
	}, func(cmd *cobra.Command, c connectorControl, _ []string) error {
		v, err := c.fetchView(cmd.Context())
		if err != nil {
			return err
		}
		if asJSON {
			return errors.Join(printJSON(cmd.OutOrStdout(), v.Connectors), staleViewError(v))
		}
		t := newTabWriter(cmd.OutOrStdout())
		printStaleNotice(t, v)
		printConnectors(t, v)
		return errors.Join(t.Flush(), staleViewError(v))
	})
	jsonFlags(cmd, &asJSON, "print JSON")
	return cmd
}
