package main

import (
	"github.com/spf13/cobra"
)

func offsetsCommand() *cobra.Command {
	cmd := newCommandGroup("offsets", "Show or reset a connector's position", "  cdcd offsets show shop")
	cmd.AddCommand(offsetsShowCommand(), offsetsResetCommand())
	return cmd
}

// markRequired marks registered flags as required.
func markRequired(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err)
		}
	}
}
