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

const deleteHelp = `Forget a connector's configuration, and whether it was paused. As in Kafka Connect
its position stays: a connector of the same name goes on there.

Remove its file from the folder of connectors on every node first. A node that has
the file, unchanged since it gave it to the cluster, leaves the connector deleted;
but one whose file changed, or whose data folder is new, gives it to the cluster
again at its next start.`

func connectorsCommand() *cobra.Command {
	var config string
	cmd := newCommandGroup("connectors", "Show, create, change, pause, resume, restart, stop, signal and delete the connectors of a cluster")
	cmd.PersistentFlags().StringVar(&config, "config", "cdcd.yaml", "the configuration of a node on this machine")
	target := func(t offsets.Target) func(context.Context, daemon.Admin, string) error {
		return func(ctx context.Context, g daemon.Admin, name string) error { return g.SetTarget(ctx, name, t) }
	}
	remove := connectorVerb(&config, "delete NAME", "Forget a connector's configuration; its position stays",
		func(ctx context.Context, g daemon.Admin, name string) error { return g.Delete(ctx, name) })
	remove.Long = deleteHelp
	cmd.AddCommand(connectorsListCommand(&config), remove,
		connectorVerb(&config, "pause NAME", "Have a connector run nowhere until it is resumed", target(offsets.Paused)),
		connectorVerb(&config, "resume NAME", "Have a paused, stopped or failed connector run again", target(offsets.Running)),
		connectorVerb(&config, "restart NAME", "Have a connector begin anew that is to run",
			func(ctx context.Context, g daemon.Admin, name string) error { return g.Restart(ctx, name) }),
		connectorVerb(&config, "stop NAME", "As pause, and shown as stopped", target(offsets.Stopped)),
		connectorsSignalCommand(&config),
		connectorsApplyCommand(&config), connectorsShowCommand(&config), connectorsValidateCommand(&config), connectorsOffsetsCommand(&config))
	return cmd
}

func connectorVerb(config *string, use, short string, do func(ctx context.Context, g daemon.Admin, name string) error) *cobra.Command {
	return &cobra.Command{Use: use, Short: short, Args: cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config), RunE: func(cmd *cobra.Command, args []string) error {
		return withCluster(cmd.Context(), *config, func(ctx context.Context, c *cluster.Client) error { return do(ctx, daemon.NewAdmin(c), args[0]) })
	}}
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
	return viewCommand(config, "list", "Show the connectors, and where they run", func(v cluster.View) any { return v.Connectors }, func(t io.Writer, _ *cluster.Client, v cluster.View) {
		printConnectors(t, v)
	})
}
