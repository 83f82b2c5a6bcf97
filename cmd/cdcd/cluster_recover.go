package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"cdcd/cluster"
	"cdcd/daemon"
)

const recoverHelp = `Recover a cluster that has permanently lost a majority of its nodes. If a majority
is still available, use "cdcd cluster remove" instead.

The command edits the data directory of a stopped node. It makes that node, or the
nodes in --keep, the only members. Without --yes it only prints the plan.

  1. Stop every surviving node and its supervisor.
  2. Delete the data directories of the lost nodes, or make sure that they never
     start again.
  3. Run the command without --yes on each surviving node. The newest log has the
     highest term and, within that term, the highest index.
  4. Run it with --yes on the node with the newest log, and start that node. With
     --keep, run it with the same list on each listed node, and start them all.
  5. Start every other node with an empty data directory, and add it with
     "cdcd cluster join".

Raft entries that had not reached this node are lost. You need not edit
cluster.peers: it defines the members only at a cluster's first start.

Do not skip step 2. A lost node that returns with its old data exits when it
reaches a recovered node, which rejects its requests. Until then, lost nodes can
form a majority of the old cluster, and two clusters run the same connectors. Kafka
fences the earlier owner of each connector, but connectors with
exactly.once.support=disabled write duplicates.`

type recoverFlags struct {
	keep   []string
	yes    bool
	asJSON bool
}

func clusterRecoverCommand(config *string) *cobra.Command {
	var f recoverFlags
	cmd := &cobra.Command{
		Use:   "recover [--keep ID,ID] [--yes]",
		Short: "Recover a cluster that has lost its quorum",
		Long:  recoverHelp,
		Example: `  cdcd cluster recover
  cdcd cluster recover --keep n1,n2 --yes`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return recoverCluster(cmd.OutOrStdout(), *config, f)
		},
	}
	cmd.Flags().StringSliceVar(&f.keep, "keep", nil, "nodes that remain members, including this one (default: only this node)")
	cmd.Flags().BoolVar(&f.yes, "yes", false, "apply the recovery")
	jsonFlags(cmd, &f.asJSON, "print the plan as JSON")
	return cmd
}

func recoverCluster(out io.Writer, config string, f recoverFlags) error {
	cfg, err := daemon.LoadConfig(config)
	if err != nil {
		return err
	}
	r, err := cluster.OpenRecovery(cfg.ClusterConfig(), f.keep...)
	if err != nil {
		return err
	}
	return errors.Join(applyRecovery(out, cfg, r, f), r.Close())
}

// applyRecovery prints how the recovery would change the cluster's members, and applies the
// change if --yes was given.
func applyRecovery(out io.Writer, cfg daemon.Config, r *cluster.Recovery, f recoverFlags) error {
	printPlan := printRecovery
	if f.asJSON {
		printPlan = printRecoveryJSON
	}
	if err := printPlan(out, cfg, r); err != nil {
		return err
	}
	if !f.yes {
		return errors.New("nothing was changed: pass --yes to apply the recovery")
	}
	if err := r.Commit(); err != nil {
		return err
	}
	if err := daemon.ForgetSubmitted(cfg.Node.Data); err != nil || f.asJSON {
		return err
	}
	_, err := fmt.Fprintln(out, "Done. Start the node.")
	return err
}

func printRecovery(out io.Writer, cfg daemon.Config, r *cluster.Recovery) error {
	t := newTabWriter(out)
	printf := printfTo(t)
	printf("The raft log of node %s of cluster %s ends with term %d, index %d.\n\n", r.Node, cfg.Cluster.Name, r.Term, r.Index)
	printf("MEMBER\tADDRESS\tBEFORE\tAFTER\n")
	after := map[string]string{}
	for _, m := range r.After {
		after[m.ID] = "voter"
	}
	for _, m := range r.Before {
		before := "voter"
		if !m.Voter {
			before = "nonvoter"
		}
		printf("%s\t%s\t%s\t%s\n", m.ID, m.Address, before, after[m.ID])
	}
	printf("\n")
	return t.Flush()
}

func printRecoveryJSON(out io.Writer, cfg daemon.Config, r *cluster.Recovery) error {
	list := func(members []cluster.Member) (all []map[string]any) {
		for _, m := range members { // the other fields need a running cluster
			all = append(all, map[string]any{"id": m.ID, "address": m.Address, "voter": m.Voter})
		}
		return all
	}
	return printJSON(out, map[string]any{"cluster": cfg.Cluster.Name, "node": r.Node, "term": r.Term, "index": r.Index, "before": list(r.Before), "after": list(r.After)})
}
