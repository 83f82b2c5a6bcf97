package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"cdcd/sink/contract"
)

func contractInitCommand() *cobra.Command {
	var f contractInputs
	var topic string
	cmd := &cobra.Command{
		Use:   "init DB.TABLE",
		Short: "Print a first contract for a table",
		Long: `Print a contract with one field for each column of a table. Remove the fields that
other teams should not depend on before you publish it.

The table's definition comes from --schema, --mysql or else the running cluster.
Columns that the connector excludes are omitted.`,
		Example: `  cdcd contract init shop.orders --schema schema.sql > orders.yaml
  cdcd contract init shop.orders --mysql 'mysql://cdcd:${env:PASSWORD}@localhost' --topic orders.v1`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return runContractInit(cmd, &f, args[0], topic) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&topic, "topic", "", "name of the published topic (default: DB.TABLE.v1)")
	return cmd
}

func runContractInit(cmd *cobra.Command, f *contractInputs, name, topic string) error {
	id, ok := contract.ParseTableName(name)
	if !ok {
		return fmt.Errorf("table %q must have the form database.table, with backticks around a name that contains a dot or space", name)
	}
	if err := f.validate(); err != nil {
		return err
	}
	connectors, err := f.fetchConnectors(cmd.Context())
	if err != nil {
		return err
	}
	if connectors, err = f.addConnectorFiles(cmd, connectors); err != nil {
		return err
	}
	if len(connectors) == 0 && f.hasDefinitions() {
		connectors = append(connectors, defaultConnector())
	}
	groups, err := f.loadGroups(cmd, connectors, id.Database, f.hasDefinitions())
	if err != nil {
		return err
	}
	g := groups[0]
	if len(groups) > 1 || len(g.configs) > 1 {
		return errors.New("several connectors could publish the table; select one with --only")
	}
	table := g.tracker.Table(id)
	if table == nil {
		return fmt.Errorf("table %s: %s", id, cmp.Or(g.tracker.Unread()[g.tracker.Stored(id)], "not found in the table definitions, which omit views"))
	}
	text, err := contract.Generate(table, topic, func(column string) bool { return g.configs[0].Filter.Column(table.ID, column) })
	if err != nil {
		return err
	}
	_, err = cmd.OutOrStdout().Write(text)
	return err
}
