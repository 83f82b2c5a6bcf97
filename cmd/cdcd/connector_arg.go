package main

import (
	"errors"

	"github.com/spf13/cobra"
)

// addConnectorArg stores the first argument of cmd in name. It also accepts the name in the hidden
// flag --connector, which releases up to 0.3 require.
//
// Set cmd.Args and cmd.RunE first. Both receive only the arguments after the connector.
func addConnectorArg(cmd *cobra.Command, name *string) {
	cmd.Flags().StringVar(name, "connector", "", "name of the connector")
	hideFlags(cmd, "connector")
	validate, run := cmd.Args, cmd.RunE
	var rest []string
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case cmd.Flags().Changed("connector"):
			rest = args
		case len(args) == 0:
			return errors.New("the name of a connector is required; cdcd status lists the connectors")
		default:
			*name, rest = args[0], args[1:]
		}
		return validate(cmd, rest)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return run(cmd, rest) }
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return connectorNames(new(cmd.Flag("config").Value.String()))(cmd, args, prefix)
	}
}

// hideFlags omits registered flags from the help. They keep working, without a warning.
func hideFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		cmd.Flag(name).Hidden = true
	}
}
