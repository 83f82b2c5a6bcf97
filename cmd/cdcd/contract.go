package main

import "github.com/spf13/cobra"

func contractCommand() *cobra.Command {
	cmd := newCommandGroup("contract", "Write contracts and check migrations", "  cdcd contract init shop shop.orders")
	cmd.AddCommand(contractInitCommand(), contractSchemaCommand(), contractCheckCommand())
	return cmd
}
