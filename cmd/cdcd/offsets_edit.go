package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/reset/edit"
)

// editFlags are the flags that cdcd offsets reset and cdcd schema set share.
type editFlags struct {
	stateFlags
	yes bool
}

func (f *editFlags) register(cmd *cobra.Command) {
	f.stateFlags.register(cmd)
	cmd.Flags().BoolVar(&f.yes, "yes", false, "skip the confirmation")
}

// editState opens the state for writing. With --json, it prints the change that do returns, and
// redirects the text and the prompt to stderr.
func (f *editFlags) editState(cmd *cobra.Command, do func(stateAccess) (*edit.Change, error)) error {
	stdout := cmd.OutOrStdout()
	if f.asJSON {
		cmd.SetOut(cmd.ErrOrStderr())
	}
	return f.withState(cmd, daemon.Edit, func(s stateAccess) error {
		change, err := do(s)
		if err != nil || !f.asJSON {
			return err
		}
		return printJSON(stdout, change)
	})
}

// confirmChange prints the effect of a request, and applies it after confirmation.
func (f *editFlags) confirmChange(cmd *cobra.Command, s stateAccess, r edit.Request) (*edit.Change, error) {
	change, err := s.plan(cmd.Context(), r, f.yes)
	if err != nil {
		return nil, err
	}
	if err := printSQL(cmd.OutOrStdout(), change.Description); err != nil {
		return nil, err
	}
	for _, warning := range change.Warnings {
		cmd.PrintErrln(event.Printable(warning))
	}
	if err := confirm(cmd, f.yes, f.connector); err != nil || change.Applied {
		return change, err
	}
	return change, s.apply(cmd.Context(), r, change)
}

// resumeHint returns the instruction for resuming the connector.
func (f *editFlags) resumeHint(s stateAccess) string {
	if s.Online() {
		return "Run " + message.Command("connectors resume", "", f.connector) + "."
	}
	return "Start the daemon."
}

// confirm asks the user to confirm by typing the connector's name, unless --yes was given.
func confirm(cmd *cobra.Command, yes bool, name string) error {
	if yes {
		return nil
	}
	if _, err := fmt.Fprint(cmd.OutOrStdout(), "Type the connector's name to continue: "); err != nil {
		return err
	}
	switch newAnswerReader(cmd.InOrStdin()).readLine(cmd.Context()) {
	case "":
		return errors.New("nothing was changed: no confirmation on standard input; type the connector's name, or pass --yes")
	case name:
		return nil
	}
	return errors.New("nothing was changed: the confirmation does not match the connector's name")
}
