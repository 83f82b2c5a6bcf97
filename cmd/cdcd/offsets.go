package main

import (
	"github.com/spf13/cobra"
)

func offsetsCommand() *cobra.Command {
	cmd := newCommandGroup("offsets", "Show or reset a connector's position", "  cdcd offsets show shop")
	cmd.AddCommand(offsetsShowCommand(), offsetsResetCommand())
	return cmd
}

// offsetsFlags selects the connector for the offsets, schema and store commands.
type offsetsFlags struct {
	config    string
	connector string
}

func (f *offsetsFlags) register(cmd *cobra.Command) {
	addConfigFlag(cmd.Flags(), &f.config)
	cmd.Flags().StringVar(&f.connector, "connector", "", "name of the connector")
	markRequired(cmd, "connector")
}

// markRequired marks registered flags as required.
func markRequired(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err)
		}
	}
}
