package main

import (
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"cdcd/event"
)

// printfTo returns a printf that escapes control characters and line breaks in string
// arguments. It ignores write errors, which a tabwriter reports in Flush.
func printfTo(t io.Writer) func(format string, args ...any) {
	return func(format string, args ...any) {
		for i, a := range args {
			if text, ok := a.(string); ok {
				args[i] = event.Printable(text)
			}
		}
		_, _ = fmt.Fprintf(t, format, args...)
	}
}

func newTabWriter(w io.Writer) *tabwriter.Writer { return tabwriter.NewWriter(w, 0, 8, 2, ' ', 0) }

// printText writes text, escaping control characters other than line breaks.
func printText(w io.Writer, text string) error {
	_, err := io.WriteString(w, event.PrintableLines(text))
	return err
}

// jsonFlags adds --json, and its hidden spelling "--output json".
func jsonFlags(cmd *cobra.Command, asJSON *bool, usage string) {
	cmd.Flags().BoolVar(asJSON, "json", false, usage)
	cmd.Flags().Var(outputFormat{asJSON}, "output", "output format: text, or json (same as --json)")
	hideFlags(cmd, "output")
}

// outputFormat is the value of --output.
type outputFormat struct{ asJSON *bool }

// String returns the name of the format.
func (f outputFormat) String() string {
	if f.asJSON != nil && *f.asJSON {
		return "json"
	}
	return "text"
}

// Set parses the name of a format.
func (f outputFormat) Set(form string) error {
	if form != "text" && form != "json" {
		return errors.New("the output format must be text or json")
	}
	*f.asJSON = form == "json"
	return nil
}

// Type returns the word that --help prints after the flag name.
func (f outputFormat) Type() string { return "format" }
