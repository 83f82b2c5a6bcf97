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
	cmd := newCommandGroup("schema", "Show what a connector takes its tables to look like, or say what one looks like")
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
		Short: "Print the newest version of every table, or all versions of one; of a node alone while the daemon is stopped",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withStored(cmd, f.offsetsFlags, daemon.Inspect, func(stored *daemon.StoredConnector) error {
				return showTables(cmd.Context(), stored, cmd.OutOrStdout(), f.table)
			})
		},
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.table, "table", "", "a table, as database.table")
	return cmd
}

// showTables prints what raft has, which is up to a second older than what a
// connector that runs has.
func showTables(ctx context.Context, stored *daemon.StoredConnector, out io.Writer, table string) error {
	history, err := stored.History(ctx)
	if err != nil {
		return err
	}
	if table == "" {
		history = newest(history)
	} else {
		history = slices.DeleteFunc(history, func(t *schema.Table) bool { return t.ID.IsDatabase() || t.ID.String() != table })
	}
	if len(history) == 0 {
		return fmt.Errorf("connector %s knows no version of such a table", stored.Name())
	}
	for _, t := range history {
		if err := printSQL(out, printed(t)); err != nil {
			return err
		}
	}
	return nil
}

// newest returns the last version of each table that is there, and what was said of
// tables for later.
func newest(history []*schema.Table) []*schema.Table {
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

// printSQL prints SQL: as it is where it may be kept, and for people on a terminal.
func printSQL(out io.Writer, sql string) error {
	if screenOf(out) != nil {
		return printText(out, sql)
	}
	_, err := io.WriteString(out, sql)
	return err
}

// printed is a table version as text that SQL can read. Its comment is one line,
// whatever is in the names.
func printed(t *schema.Table) string {
	head := event.Printable(fmt.Sprintf("-- %s, version %d", t.ID, t.Version))
	switch {
	case t.From != "":
		return fmt.Sprintf("%s: said to count from transaction %s on\n%s;\n\n", head, event.Printable(t.From), t.SQL())
	case t.Unread != "":
		return fmt.Sprintf("%s: not known any more: %s\n\n", head, event.Printable(t.Unread))
	case t.Dropped:
		return head + ": dropped\n\n"
	}
	return fmt.Sprintf("%s\n%s;\n\n", head, t.SQL())
}

// tableID reads database.table.
func tableID(text string) (schema.ID, error) {
	database, name, _ := strings.Cut(text, ".")
	if database == "" || name == "" {
		return schema.ID{}, fmt.Errorf("--table: want database.table, not %q", text)
	}
	return schema.ID{Database: database, Name: name}, nil
}
