package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// contractInitFlags are the flags of cdcd contract init.
type contractInitFlags struct {
	contractInputs
	topic          string
	decimalStrings bool
}

func contractInitCommand() *cobra.Command {
	var f contractInitFlags
	cmd := &cobra.Command{
		Use:   "init [CONNECTOR] DB.TABLE",
		Short: "Print a first contract for a table",
		Long: `Print a contract with one field for each column of a table. Remove the fields that
other teams should not depend on before you publish it. The types leave room to
widen columns: int64 for INT, float64 for FLOAT, and 18, 38 or 65 digits for DECIMAL.

The table's definition comes from --schema, --mysql or else the running cluster.
Columns that the connector excludes are omitted.`,
		Example: `  cdcd contract init shop shop.orders > orders.yaml
  cdcd contract init shop.orders --schema schema.sql --decimal-strings
  cdcd contract init shop.orders --mysql 'mysql://cdcd:${env:PASSWORD}@localhost' --topic orders.v1`,
		Args: cobra.RangeArgs(1, 2),
		RunE: f.run,
	}
	f.register(cmd)
	hideFlags(cmd, "only")
	cmd.Flags().StringVar(&f.topic, "topic", "", "name of the published topic (default: DB.TABLE.v1)")
	cmd.Flags().BoolVar(&f.decimalStrings, "decimal-strings", false, "publish decimals as text (default: true if CONNECTOR has decimal.handling.mode=string)")
	return cmd
}

func (f *contractInitFlags) run(cmd *cobra.Command, args []string) error {
	name, hasConnector := args[len(args)-1], len(args) == 2
	if hasConnector {
		f.only = append(f.only, args[0])
	}
	id, ok := contract.ParseTableName(name)
	if !ok {
		return fmt.Errorf("table %q must have the form database.table, with backticks around a name that contains a dot or space", name)
	}
	if err := f.validate(); err != nil {
		return err
	}
	connectors, err := f.fetchConnectors(cmd.Context(), definitionsRequired)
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
		return errors.New("several connectors could publish the table; select one, as in: cdcd contract init CONNECTOR DB.TABLE")
	}
	table := g.tracker.Table(id)
	if table == nil {
		return fmt.Errorf("table %s: %s", id, cmp.Or(g.tracker.Unread()[g.tracker.Stored(id)], "not found in the table definitions, which omit views"))
	}
	text, err := contract.Generate(table, f.topic, func(column string) bool { return g.configs[0].Filter.Column(table.ID, column) })
	if err != nil {
		return err
	}
	cfg := &g.configs[0].Format
	if !cmd.Flags().Changed("decimal-strings") {
		// A command and connector that release 0.3 accepts keep their output, which may be published.
		f.decimalStrings = (hasConnector || cfg.ExactValues) && cfg.DecimalMode == format.DecimalString
		if !f.decimalStrings && bytes.Contains(text, []byte(`type: "decimal(`)) {
			cmd.PrintErrln(`note: for a JSON topic, pass --decimal-strings to publish decimals as text, such as "19.90"`)
		}
	}
	if f.decimalStrings {
		text = bytes.Replace(text, []byte("\nkey: "), []byte("\ndecimals: string\nkey: "), 1)
	}
	_, err = cmd.OutOrStdout().Write(text)
	return err
}
