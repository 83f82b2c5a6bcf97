package main

import "github.com/spf13/cobra"

func contractCommand() *cobra.Command {
	cmd := newCommandGroup("contract", "Write contracts and check migrations", "  cdcd contract")
	return cmd
}
