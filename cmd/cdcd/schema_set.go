package main

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"cdcd/internal/reset/edit"
	"cdcd/textfile"
)

// setFlags are the flags of cdcd schema set.
type setFlags struct {
	editFlags
	table string
	from  string
	file  string
}

func schemaSetCommand() *cobra.Command {
	var f setFlags
	cmd := &cobra.Command{
		Use:   "set CONNECTOR --table DB.TABLE --from TRANSACTION --file FILE",
		Short: "Set a table's definition",
		Long: `Set a table's definition, starting at a given transaction. Use this command if a
connector failed because it cannot parse a DDL statement, or because rows do not
match the stored definition. The error message contains the table and transaction.

The file must contain one CREATE TABLE statement, as SHOW CREATE TABLE would have
printed it at that transaction. The connector's position does not change.

First stop the connector with "cdcd connectors stop CONNECTOR"; the other
connectors keep running.`,
		Example: "  cdcd schema set shop --table shop.orders --from binlog.000042:1234 --file orders.sql",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return setTable(cmd, f) },
	}
	f.register(cmd)
	cmd.Flags().StringVar(&f.table, "table", "", "the table, as database.table")
	cmd.Flags().StringVar(&f.from, "from", "", "first transaction that uses this definition: a GTID, or file:pos if the server has no GTIDs")
	cmd.Flags().StringVar(&f.file, "file", "", "file with the CREATE TABLE statement, - for stdin")
	markRequired(cmd, "table", "from", "file")
	return cmd
}

func setTable(cmd *cobra.Command, f setFlags) (err error) {
	r := edit.SetTable{Table: f.table, From: f.from}
	if err := r.Validate(); err != nil {
		return fmt.Errorf("--%w", err)
	}
	if f.file == "-" && !f.yes {
		return errors.New("--file - uses standard input, so --yes is required")
	}
	if r.SQL, err = definitionText(cmd.InOrStdin(), f.file); err != nil {
		return fmt.Errorf("--file: %w", err)
	}
	return f.editState(cmd, func(s stateAccess) (*edit.Change, error) {
		change, err := f.confirmChange(cmd, s, r)
		if err != nil {
			return nil, err
		}
		return change, printText(cmd.OutOrStdout(), fmt.Sprintf("Done: table version %d. %s\n", change.After.TableVersion, f.resumeHint(s)))
	})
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
