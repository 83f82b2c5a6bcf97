package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/daemon"
	"cdcd/schema"
	"cdcd/textfile"
)

// setFlags are the flags of cdcd schema set.
type setFlags struct {
	offsetsFlags
	table string
	from  string
	file  string
	yes   bool
}

func schemaSetCommand() *cobra.Command {
	var f setFlags
	cmd := &cobra.Command{
		Use:   "set --connector NAME --table DB.TABLE --from TRANSACTION --file FILE",
		Short: "Set a table's definition",
		Long: `Set a table's definition, starting at a given transaction. Use this command if a
connector failed because it cannot parse a DDL statement, or because rows do not
match the stored definition. The error message contains the table and transaction.

The file must contain one CREATE TABLE statement, as SHOW CREATE TABLE would have
printed it at that transaction. The connector's position does not change.

On a single node, stop the daemon first. In a cluster, leave the daemons running
and stop the connector with "cdcd connectors stop NAME".`,
		Example: "  cdcd schema set --connector shop --table shop.orders --from binlog.000042:1234 --file orders.sql",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return setTable(cmd, f) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.table, "table", "", "the table, as database.table")
	cmd.Flags().StringVar(&f.from, "from", "", "first transaction that uses this definition: a GTID, or file:pos if the server has no GTIDs")
	cmd.Flags().StringVar(&f.file, "file", "", "file with the CREATE TABLE statement, - for stdin")
	cmd.Flags().BoolVar(&f.yes, "yes", false, "skip the confirmation")
	markRequired(cmd, "table", "from", "file")
	return cmd
}

func setTable(cmd *cobra.Command, f setFlags) error {
	id, err := tableID(f.table)
	if err != nil {
		return err
	}
	if f.from == "" {
		return errors.New("--from is empty; use the transaction in the connector's error message")
	}
	if f.file == "-" && !f.yes {
		return errors.New("--file - uses standard input, so --yes is required")
	}
	text, err := definitionText(cmd.InOrStdin(), f.file)
	if err != nil {
		return fmt.Errorf("--file: %w", err)
	}
	return withStored(cmd, f.offsetsFlags, daemon.Edit, func(stored *daemon.StoredConnector) error { return confirmTable(cmd, stored, f, id, text) })
}

const maxDefinitionBytes = 1 << 20

func definitionText(stdin io.Reader, file string) (string, error) {
	if file != "-" {
		in, err := os.Open(file)
		if err != nil {
			return "", err
		}
		defer func() { _ = in.Close() }()
		stdin = in
	}
	text, err := io.ReadAll(io.LimitReader(stdin, maxDefinitionBytes+1))
	if len(text) > maxDefinitionBytes {
		return "", fmt.Errorf("the definition exceeds the limit of %d MiB", maxDefinitionBytes>>20)
	}
	text = textfile.Decode(text)
	return string(text), errors.Join(err, textfile.Check(text))
}

// confirmTable prints the current and new definitions, and stores the new one after
// confirmation.
func confirmTable(cmd *cobra.Command, stored *daemon.StoredConnector, f setFlags, id schema.ID, text string) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	state, err := stored.Offsets().Define()
	if err != nil {
		return err
	}
	tables, err := stored.TablesAt(ctx, state.Schema-1)
	if err != nil {
		return err
	}
	given, err := tables.Define(id, text)
	if err != nil {
		return fmt.Errorf("--file: %w", err)
	}
	if name := duplicateColumn(given); name != "" {
		return fmt.Errorf("--file: duplicate column %q", name)
	}
	given = schema.Given(given, f.from, state.Schema)
	if err := printSQL(out, describeReplaced(tables, id)+formatTable(given)); err != nil {
		return err
	}
	warnOfQuestionMarks(cmd, given)
	if warning := stored.DefineWarning(state); warning != "" {
		cmd.PrintErrln(warning)
	}
	if err := confirm(cmd, f.yes, f.connector); err != nil {
		return err
	}
	if err := stored.DefineTable(ctx, given, state); err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "Done: table version %d. %s\n", state.Schema, resumeHint(stored))
	return err
}

func warnOfQuestionMarks(cmd *cobra.Command, given *schema.Table) {
	for _, c := range given.Columns {
		if c.ExactLabels {
			cmd.PrintErrf("Warning: each ? in the labels of column %q is published as a question mark. SHOW CREATE TABLE prints ? for emoji; write the real labels.\n", c.Name)
		}
	}
}

// duplicateColumn returns the first repeated column name, ignoring case, or "".
func duplicateColumn(t *schema.Table) string {
	seen := map[string]bool{}
	for _, c := range t.Columns {
		name := strings.ToLower(c.Name)
		if seen[name] {
			return c.Name
		}
		seen[name] = true
	}
	return ""
}

// describeReplaced returns the current definition of a table, and the heading for the new one.
func describeReplaced(tables *schema.Tracker, id schema.ID) string {
	if t := tables.Table(id); t != nil {
		return "Current definition:\n\n" + formatTable(t) + "New definition:\n\n"
	}
	return fmt.Sprintf("%s has no current definition. New definition:\n\n", id)
}
