package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"cdcd/daemon"
)

func schemaCommand() *cobra.Command {
	cmd := newCommandGroup("schema", "Show or set a connector's table definitions", "  cdcd schema show shop")
	cmd.AddCommand(schemaShowCommand(), schemaSetCommand())
	return cmd
}

// showFlags are the flags of cdcd schema show.
type showFlags struct {
	stateFlags
	table string
}

func schemaShowCommand() *cobra.Command {
	var f showFlags
	cmd := &cobra.Command{
		Use:     "show CONNECTOR [DB.TABLE]",
		Short:   "Show a connector's table definitions",
		Long:    `Show the latest definition of every table, or the stored versions of one table.`,
		Example: "  cdcd schema show shop shop.orders",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				if f.table != "" {
					return usageError{errors.New("--table cannot be combined with the argument DB.TABLE")}
				}
				f.table = args[0]
			}
			return f.withState(cmd, daemon.Inspect, func(s stateAccess) error { return showTables(cmd, s, f) })
		},
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.table, "table", "", "show the stored versions of this table, given as database.table")
	return cmd
}

// showTables prints the table definitions stored in raft. They may be up to a second older than
// those that a running connector uses.
func showTables(cmd *cobra.Command, s stateAccess, f showFlags) error {
	tables, err := s.listTables(cmd.Context(), f.table)
	switch {
	case err != nil:
		return err
	case len(tables) == 0:
		return fmt.Errorf("connector %s has no matching table definition; check the name, and that the connector has started", f.connector)
	case f.asJSON:
		return printJSON(cmd.OutOrStdout(), tables)
	}
	for _, t := range tables {
		if err := printSQL(cmd.OutOrStdout(), t.String()); err != nil {
			return err
		}
	}
	return nil
}

// printSQL escapes control characters on a terminal, and writes sql unchanged to a file or
// pipe.
func printSQL(out io.Writer, sql string) error {
	if screenOf(out) != nil {
		return printText(out, sql)
	}
	_, err := io.WriteString(out, sql)
	return err
}
