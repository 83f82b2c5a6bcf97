package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/daemon"
)

// clusterTimeout limits a request to the cluster, including a leader election.
const clusterTimeout = 15 * time.Second

func clusterCommand() *cobra.Command {
	var config string
	cmd := newCommandGroup("cluster", "Manage the nodes of a cluster", "  cdcd cluster status")
	addConfigFlag(cmd.PersistentFlags(), &config)
	cmd.AddCommand(clusterStatusCommand(&config), clusterJoinCommand(&config),
		clusterChangeCommand(&config, &cobra.Command{
			Use:   "remove NODE",
			Short: "Remove a node from the cluster",
			Long: `Remove a node from the cluster. For temporary maintenance, use "cdcd cluster drain".
If the cluster has lost its quorum, use "cdcd cluster recover".`,
			Example: "  cdcd cluster remove n3",
			Args:    cobra.ExactArgs(1),
		}),
		clusterChangeCommand(&config, &cobra.Command{
			Use:     "transfer [NODE]",
			Short:   "Transfer leadership to another node",
			Long:    `Transfer raft leadership to NODE, or to any other voter if NODE is omitted.`,
			Example: "  cdcd cluster transfer n2",
			Args:    cobra.MaximumNArgs(1),
		}),
		clusterChangeCommand(&config, &cobra.Command{
			Use:   "drain NODE",
			Short: "Move all connectors off a node",
			Long: `Move all connectors off a node, and assign none to it until "cdcd cluster undrain".
The node remains a member of the cluster.`,
			Example: "  cdcd cluster drain n2",
			Args:    cobra.ExactArgs(1),
		}),
		clusterChangeCommand(&config, &cobra.Command{
			Use:     "undrain NODE",
			Short:   "Allow a drained node to run connectors",
			Example: "  cdcd cluster undrain n2",
			Args:    cobra.ExactArgs(1),
		}),
		clusterChangeCommand(&config, &cobra.Command{
			Use:   "finalize",
			Short: "Finalize an upgrade",
			Long: `Enable the storage formats and properties of the new release, once every node runs
it. You cannot downgrade afterwards.`,
			Example: "  cdcd cluster finalize",
			Args:    cobra.NoArgs,
		}),
		clusterRecoverCommand(&config))
	return cmd
}

func clusterStatusCommand(config *string) *cobra.Command {
	var asJSON bool
	cmd := controlCommand(config, &cobra.Command{
		Use:   "status",
		Short: "Show the nodes and their connectors",
		Long: `Show the members of the cluster, their roles and releases, and where each connector
runs. For connector health and snapshot progress, use "cdcd status".`,
		Example: "  cdcd cluster status --config /etc/cdcd/cdcd.yaml",
		Args:    cobra.NoArgs,
	}, func(cmd *cobra.Command, c connectorControl, _ []string) error {
		v, err := c.fetchView(cmd.Context())
		if err != nil {
			return err
		}
		if asJSON {
			return errors.Join(printJSON(cmd.OutOrStdout(), v), staleViewError(v))
		}
		t := newTabWriter(cmd.OutOrStdout())
		printStaleNotice(t, v)
		printView(t, v)
		if c.local != nil {
			err = printCertificateExpiry(cmd.Context(), t, *c.local)
		}
		return errors.Join(err, t.Flush(), staleViewError(v))
	})
	jsonFlags(cmd, &asJSON, "print JSON")
	return cmd
}

func printCertificateExpiry(ctx context.Context, t io.Writer, cfg daemon.Config) error {
	return callCluster(ctx, cfg, func(_ context.Context, c *cluster.Client) error {
		if until := c.CertificateValidUntil(); !until.IsZero() {
			printfTo(t)("\nThe certificate of this node is valid until %s.\n", until.UTC().Format(time.RFC3339))
		}
		return nil
	})
}

// staleViewError returns an error if the cluster status did not come from the leader, so that a
// script does not mistake it for the current state.
func staleViewError(v cluster.View) error {
	if !v.Stale {
		return nil
	}
	return fmt.Errorf("the cluster leader is unavailable: %s", v.Reason)
}

// withCluster calls f with a client for the cluster in the configuration file at path.
func withCluster(ctx context.Context, path string, f func(context.Context, *cluster.Client) error) error {
	cfg, err := daemon.LoadConfig(path)
	if err != nil {
		return err
	}
	return callCluster(ctx, cfg, f)
}

// callCluster connects to the cluster and calls f, both within clusterTimeout.
func callCluster(ctx context.Context, cfg daemon.Config, f func(context.Context, *cluster.Client) error) error {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	c, err := cluster.Dial(ctx, cfg.ClusterConfig())
	if err != nil {
		return err
	}
	defer c.Close()
	return f(ctx, c)
}

func printJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// printView writes the node and connector tables to t. The caller's Flush reports write errors.
func printView(t io.Writer, v cluster.View) {
	printf := printfTo(t)
	printf("NODE\tADDRESS\tROLE\tLIVE\tDRAINED\tRELEASE\n")
	for _, m := range v.Members {
		printf("%s\t%s\t%s\t%t\t%t\t%s\n", m.ID, m.Address, memberRole(v, m), m.Live, m.Drained, m.Release)
	}
	printf("\n")
	if next := v.Next(); next > v.Level {
		printf("Every node runs release %s or later. You can still downgrade to %s; run cdcd cluster finalize to complete the upgrade.\n\n", next.Release(), v.Release)
	}
	printConnectors(t, v)
}

// printStaleNotice prints a notice if the leader was unreachable.
func printStaleNotice(t io.Writer, v cluster.View) {
	if v.Stale {
		printfTo(t)("showing the local state of node %s, which may be stale: %s\n", v.Node, v.Reason)
	}
}

func printConnectors(t io.Writer, v cluster.View) {
	printf := printfTo(t)
	printf("CONNECTOR\tTARGET\tNODE\tGENERATION\tPHASE\tLAG\tCOMMIT LAG\tREASON\n")
	for _, name := range slices.Sorted(maps.Keys(v.Connectors)) {
		c := v.Connectors[name]
		printf("%s\t%s\t%s\t%d\t%s\t%s\t%s\t%s\n", name, c.Target, c.Node, c.Generation, c.Phase, formatLag(c.LagSeconds), formatCommitLag(c), c.Error)
	}
}

func memberRole(v cluster.View, m cluster.Member) string {
	switch {
	case m.ID == v.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	}
	return "nonvoter"
}

func formatLag(seconds float64) string {
	if seconds < 0 {
		return ""
	}
	return (time.Duration(seconds*1e3) * time.Millisecond).String()
}

// formatCommitLag formats the age of a connector's oldest uncommitted change. It returns "" if
// the connector has not read any event.
func formatCommitLag(c cluster.ConnectorView) string {
	if c.LagSeconds < 0 && c.CommitLagSeconds == 0 {
		return ""
	}
	return formatLag(c.CommitLagSeconds)
}
