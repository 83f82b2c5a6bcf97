package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cdcd/event"
	"cdcd/internal/health/humanize"
	"cdcd/internal/mark"
	"cdcd/schema"
)

const deadLettersHelp = `List the committed letters that the connector's cdcd.dead.letter.topic retains.
The letters of each table are in order. Those of a connector with another
topic.prefix are omitted. The connector need not be running.

Run the command on any node, as the daemon's user and with its environment.
On another machine, pass --node and a copy of the node's cdcd.yaml.`

func deadLettersCommand() *cobra.Command {
	var f nodeFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "dead-letters CONNECTOR",
		Short: "List a connector's dead letters",
		Long:  deadLettersHelp,
		Example: `  cdcd dead-letters shop
  cdcd dead-letters shop --json`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: connectorNames(&f.config),
		RunE: func(cmd *cobra.Command, args []string) error {
			out, count := cmd.OutOrStdout(), 0
			finder, err := f.newFinder(cmd)
			if err != nil {
				return err
			}
			err = finder.ReadDeadLetters(cmd.Context(), args[0], func(written time.Time, value []byte) error {
				count++
				if asJSON {
					return json.NewEncoder(out).Encode(json.RawMessage(value))
				}
				return printLetter(out, written, value)
			})
			if err != nil || asJSON {
				return markInterrupted(cmd.Context(), err)
			}
			return printText(out, "Found "+humanize.Plural(count, "dead letter")+".\n")
		},
	}
	addConfigFlag(cmd.Flags(), &f.config)
	f.registerOptional(cmd)
	jsonFlags(cmd, &asJSON, "print each letter as one line of JSON")
	return cmd
}

func printLetter(w io.Writer, written time.Time, value []byte) error {
	var l struct {
		DB, Table, Contract, Op, Cause, Reason string
		Key                                    json.RawMessage
		KeyOmitted                             []string `json:"key_omitted"`
		Position                               struct {
			File string
			Pos  uint64
		}
	}
	if err := json.Unmarshal(value, &l); err != nil {
		return fmt.Errorf("cannot parse a dead letter: %w; --json prints it", err)
	}
	key := string(l.Key)
	if len(l.KeyOmitted) > 0 {
		key += " without " + strings.Join(l.KeyOmitted, ", ")
	}
	output := mark.Output{Table: schema.ID{Database: l.DB, Name: l.Table}, Contract: l.Contract}
	change := fmt.Sprintf("%s %s, op %s, key %s, position %s:%d", written.UTC().Format(time.RFC3339), output, l.Op, key, l.Position.File, l.Position.Pos)
	_, err := fmt.Fprintf(w, "%s\n  %s\n", event.Printable(change), event.Printable(l.Cause+": "+l.Reason))
	return err
}
