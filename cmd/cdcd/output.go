package main

import (
	"errors"

	"github.com/spf13/cobra"
)

// jsonFlags adds the --json and --output flags. "--output json" is equivalent to --json.
func jsonFlags(cmd *cobra.Command, asJSON *bool, usage string) {
	cmd.Flags().BoolVar(asJSON, "json", false, usage)
	cmd.Flags().Var(outputFormat{asJSON}, "output", "output format: text, or json (same as --json)")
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
