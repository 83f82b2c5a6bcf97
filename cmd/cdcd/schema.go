package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/daemon"
	"cdcd/event"
	"cdcd/schema"
)

func schemaCommand() *cobra.Command {
	cmd := newCommandGroup("schema", "Show or set a connector's table definitions", "  cdcd schema show --connector shop")
	cmd.AddCommand(schemaShowCommand(), schemaSetCommand())
	return cmd
}

// showFlags are the flags of cdcd schema show.
type showFlags struct {
	offsetsFlags
	table string
}

func schemaShowCommand() *cobra.Command {
	var f showFlags
	cmd := &cobra.Command{
		Use:   "show --connector NAME [--table DB.TABLE]",
		Short: "Show a connector's table definitions",
		Long: `Show the latest definition of every table, or the stored versions of one table.
On a single node, stop the daemon first.`,
		Example: "  cdcd schema show --connector shop --table shop.orders",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withStored(cmd, f.offsetsFlags, daemon.Inspect, func(stored *daemon.StoredConnector) error {
				return showTables(cmd.Context(), stored, cmd.OutOrStdout(), f.table)
			})
		},
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.table, "table", "", "show the stored versions of this table, given as database.table")
	return cmd
}

// showTables prints the table definitions stored in raft. They may be up to a second older than
// those that a running connector uses.
func showTables(ctx context.Context, stored *daemon.StoredConnector, out io.Writer, table string) error {
	history, err := stored.History(ctx)
	if err != nil {
		return err
	}
	if table == "" {
		history = latestVersions(history)
	} else {
		history = slices.DeleteFunc(history, func(t *schema.Table) bool { return t.ID.IsDatabase() || t.ID.String() != table })
	}
	if len(history) == 0 {
		return fmt.Errorf("connector %s has no matching table definition", stored.Name())
	}
	for _, t := range history {
		if err := printSQL(out, formatTable(t)); err != nil {
			return err
		}
	}
	return nil
}

// latestVersions returns the latest version of each existing table, and the definitions from
// cdcd schema set.
func latestVersions(history []*schema.Table) []*schema.Table {
	last := map[schema.ID]*schema.Table{}
	for _, t := range history {
		if t.From == "" {
			last[t.ID] = t
		}
	}
	return slices.DeleteFunc(history, func(t *schema.Table) bool {
		gone := t.Dropped && t.Unread == ""
		return t.ID.IsDatabase() || t.From == "" && (gone || last[t.ID] != t)
	})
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

// formatTable returns a table definition as SQL, preceded by a "--" comment. Control characters
// in that comment are escaped, because a line break would make the SQL invalid.
func formatTable(t *schema.Table) string {
	head := event.Printable(fmt.Sprintf("-- %s, version %d", t.ID, t.Version))
	switch {
	case t.From != "":
		return fmt.Sprintf("%s: set manually, applies from transaction %s\n%s;\n\n", head, event.Printable(t.From), t.SQL())
	case t.Unread != "":
		return fmt.Sprintf("%s: definition unknown: %s\n\n", head, event.Printable(t.Unread))
	case t.Dropped:
		return head + ": dropped\n\n"
	}
	return fmt.Sprintf("%s\n%s;\n\n", head, t.SQL())
}

// tableID parses database.table.
func tableID(text string) (schema.ID, error) {
	database, name, _ := strings.Cut(text, ".")
	if database == "" || name == "" {
		return schema.ID{}, fmt.Errorf("--table: must have the form database.table, not %q", text)
	}
	return schema.ID{Database: database, Name: name}, nil
}
