package main

import (
	"errors"

	"github.com/spf13/cobra"
)

// jsonFlags adds --json, and --output json, which means the same.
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
		return errors.New("want text or json")
	}
	*f.asJSON = form == "json"
	return nil
}

// Type returns the placeholder for the value in the help.
func (f outputFormat) Type() string { return "format" }
