package main

import (
	"cmp"
	"net/http"

	"github.com/spf13/cobra"

	"cdcd/internal/membership"
)

// clusterChangeCommand makes cmd send the action of its name, for the node in its argument.
func clusterChangeCommand(config *string, cmd *cobra.Command) *cobra.Command {
	return controlCommand(config, cmd, func(cmd *cobra.Command, c connectorControl, args []string) error {
		return changeCluster(cmd, c, membership.Request{Action: cmd.Name(), Node: cmp.Or(args...)})
	})
}

func clusterJoinCommand(config *string) *cobra.Command {
	r := membership.Request{Action: "join"}
	cmd := controlCommand(config, &cobra.Command{
		Use:   "join NODE --address host:port",
		Short: "Add a node to the cluster",
		Long: `Add a running node to the cluster. NODE is its node.id. It becomes a voter once it
has caught up.

If the node is already a member, the command updates its stored address. Other
nodes use that address only if their own cluster.peers does not list the node.`,
		Example: "  cdcd cluster join n4 --address cdc4.example:7083",
		Args:    cobra.MaximumNArgs(1),
	}, func(cmd *cobra.Command, c connectorControl, _ []string) error { return changeCluster(cmd, c, r) })
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			r.Node = args[0]
			return nil
		}
		id := cmd.Flag("node") // releases up to 0.3 have the id in this flag
		r.Node, id.Changed = id.Value.String(), false
		return cmp.Or(r.Validate(), id.Value.Set(""))
	}
	cmd.Flags().StringVar(&r.Address, "address", "", "host:port at which the other nodes reach the new node")
	markRequired(cmd, "address")
	return cmd
}

// changeCluster sends a request to the cluster port or the REST API, and confirms it.
func changeCluster(cmd *cobra.Command, c connectorControl, r membership.Request) error {
	if err := r.Validate(); err != nil {
		return err
	}
	if err := c.send(cmd.Context(), http.MethodPost, "/cluster", r, r.Send); err != nil {
		return err
	}
	return printText(cmd.OutOrStdout(), map[string]string{
		"join":     "Node " + r.Node + " is a member. It votes once it has caught up.",
		"remove":   "Removed node " + r.Node + " from the cluster.",
		"transfer": "Transferred leadership to " + cmp.Or(r.Node, "another node") + ".",
		"drain":    "Draining node " + r.Node + ".",
		"undrain":  "Node " + r.Node + " can run connectors.",
		"finalize": "The cluster is finalized.",
	}[r.Action]+"\n")
}
