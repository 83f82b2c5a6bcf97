package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
)

func marksCommand() *cobra.Command {
	var config string
	cmd := newCommandGroup("marks", "Manage the marks of topics that may differ from their tables", "  cdcd marks list shop")
	addConfigFlag(cmd.PersistentFlags(), &config)
	cmd.AddCommand(marksListCommand(&config), marksApproveCommand(&config), marksDismissCommand(&config))
	return cmd
}

func marksListCommand(config *string) *cobra.Command {
	var asJSON, unverified, verifications bool
	cmd := restCommand(config, &cobra.Command{
		Use:   "list CONNECTOR",
		Short: "List a connector's marks",
		Long: `List the topics that may differ from their tables, with the newest cause and the
command that repairs each. The connector need not be running.

With --unverified, list the topics without a mark that need a verification instead.
With --verifications, list the last verification of every topic.`,
		Example: "  cdcd marks list shop --json\n  cdcd marks list shop --unverified\n  cdcd marks list shop --verifications",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error {
		if verifications {
			return printVerifications(cmd, n, args[0], asJSON)
		}
		list, err := fetchMarks(cmd, n, args[0])
		if err != nil {
			return err
		}
		marks, unit := selectMarks(list, unverified)
		switch {
		case asJSON && unverified:
			return printJSON(cmd.OutOrStdout(), map[string][]status.Mark{"unverified": append([]status.Mark{}, marks...)})
		case asJSON:
			list.Unverified, list.Superseded = nil, nil
			return printJSON(cmd.OutOrStdout(), list)
		}
		lines := append(explainMarks(cmd, n, args[0], marks, list.Volatile), "Connector "+args[0]+" has "+humanize.Plural(len(marks), unit)+".\n")
		return printText(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	})
	jsonFlags(cmd, &asJSON, "print the list as JSON")
	cmd.Flags().BoolVar(&verifications, "verifications", false, "list the last verification of every topic, marked or not")
	cmd.Flags().BoolVar(&unverified, "unverified", false, "list the unverified topics")
	cmd.MarkFlagsMutuallyExclusive("unverified", "verifications")
	return cmd
}

// selectMarks returns either the marks or the unverified topics, and the noun for one of them.
func selectMarks(list status.MarkList, unverified bool) (_ []status.Mark, unit string) {
	if unverified {
		return list.Unverified, "unverified topic"
	}
	return list.Marks, "mark"
}

func fetchMarks(cmd *cobra.Command, n nodeClient, name string) (list status.MarkList, _ error) {
	err := n.doJSON(cmd.Context(), http.MethodGet, connectorPath(name, "marks"), nil, &list)
	if isUnknownRoute(err) {
		return list, fmt.Errorf("%w (marks need cdcd 0.4)", err)
	}
	if list.Volatile {
		printfTo(cmd.ErrOrStderr())("warning: a connector loses its marks when it restarts, until you run cdcd cluster finalize\n")
	}
	return list, err
}

// dismissFlags are the flags of cdcd marks dismiss.
type dismissFlags struct {
	tables           []string
	contract, reason string
	all              bool
}

func marksDismissCommand(config *string) *cobra.Command {
	var f dismissFlags
	cmd := restCommand(config, &cobra.Command{
		Use:   "dismiss CONNECTOR",
		Short: "Remove marks without a repair",
		Long: `Remove the marks that match all given flags. The topics stay as they are, so prefer
the repair that "cdcd marks list" prints. A later cause marks a topic again.
Unverified topics are selected only by --reason unverified.

The command needs the operate role. The node logs the user and the marks.`,
		Example: `  cdcd marks dismiss shop --table shop.orders --reason removed
  cdcd marks dismiss shop --contract orders.v1
  cdcd marks dismiss shop --all`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error { return f.run(cmd, n, args[0]) })
	flags := cmd.Flags()
	flags.StringArrayVar(&f.tables, "table", nil, "select this `database.table`: its change topic, unless --contract is set (repeatable)")
	flags.StringVar(&f.contract, "contract", "", "select the contract with this `topic`")
	flags.StringVar(&f.reason, "reason", "", "select the marks with this `reason`, such as values")
	flags.BoolVar(&f.all, "all", false, "select all marks of the connector")
	return cmd
}

func (f dismissFlags) run(cmd *cobra.Command, n nodeClient, name string) error {
	request := status.ClearRequest{Selector: mark.Selector{Reason: mark.Reason(f.reason)}, By: status.ByDismissal}
	if f.all == (len(f.tables) > 0 || f.contract != "" || f.reason != "") {
		return errors.New("pass either --all, or any of --table, --contract and --reason")
	}
	if err := request.Validate(); err != nil {
		return err
	}
	list, err := fetchMarks(cmd, n, name)
	if err != nil {
		return err
	}
	marks, unit := selectMarks(list, !request.Reason.IsDamage())
	if request.Outputs, err = f.selectOutputs(marks); err != nil {
		listing := message.Command("marks list", "", name)
		if !request.Reason.IsDamage() {
			listing = message.Command("marks list", "--unverified", name)
		}
		return fmt.Errorf("nothing was dismissed: %w; see %s", err, listing)
	}
	var response status.ClearResponse
	if err := n.doJSON(cmd.Context(), http.MethodPost, connectorPath(name, "marks", "clear"), request, &response); err != nil {
		return err
	}
	cleared := response.Count(request.Reason)
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Dismissed %s of %s.\n", humanize.Count(int64(cleared)), humanize.Plural(max(len(marks), cleared), unit))
	return err
}

// selectOutputs returns nil if the flags select any output. It compares whole names, because those of
// databases and tables may contain periods.
func (f dismissFlags) selectOutputs(marks []status.Mark) (outputs []mark.Output, _ error) {
	anyOutput, matched := len(f.tables) == 0 && f.contract == "", map[string]bool{}
	for _, m := range marks {
		table := m.Output.Table.String()
		isNamed := m.Output.Contract == f.contract && (len(f.tables) == 0 || slices.Contains(f.tables, table))
		if (anyOutput || isNamed) && (f.reason == "" || f.reason == string(m.Reason)) {
			outputs, matched[table] = append(outputs, m.Output), true
		}
	}
	for _, table := range f.tables {
		if !matched[table] {
			return nil, fmt.Errorf("no mark of table %q matches", table)
		}
	}
	switch {
	case len(outputs) == 0:
		return nil, errors.New("no mark matches")
	case anyOutput:
		return nil, nil
	}
	return outputs, nil
}
