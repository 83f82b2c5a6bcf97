package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"cdcd/api/connect"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
)

func fetchVerifications(cmd *cobra.Command, n nodeClient, name string) (list status.VerificationList, _ error) {
	err := n.doJSON(cmd.Context(), http.MethodGet, connectorPath(name, "verifications"), nil, &list)
	if isUnknownRoute(err) {
		err = fmt.Errorf("%w (verifications in the daemon need cdcd 0.4); upgrade the node", err)
	}
	return list, err
}

func isUnknownRoute(err error) bool {
	problem, ok := errors.AsType[*connect.Problem](err)
	return ok && problem.Message == "HTTP 404 Not Found"
}

// explainMarks returns the lines of the marks. The last mark of an output is followed by the notes of its
// verification, if the node can list them.
func explainMarks(cmd *cobra.Command, n nodeClient, name string, marks []status.Mark, volatile bool) (lines []string) {
	var verifications status.VerificationList
	if len(marks) > 0 && !volatile {
		var err error
		if verifications, err = fetchVerifications(cmd, n, name); err != nil {
			printfTo(cmd.ErrOrStderr())("warning: cannot list the verifications: %s\n", err.Error())
		}
	}
	notes, last, waits := map[mark.Output][]string{}, map[mark.Output]int{}, map[mark.Output]bool{}
	for i, m := range marks {
		last[m.Output], waits[m.Output] = i, waits[m.Output] || m.Waits
	}
	for _, v := range verifications.Outputs {
		notes[v.Output] = verificationNotes(name, v, !waits[v.Output])
	}
	for i, m := range marks {
		lines = append(lines, markLines(marks[i:i+1], "")...)
		if last[m.Output] == i {
			lines = append(lines, notes[m.Output]...)
		}
	}
	return lines
}

// verificationNotes returns indented, printable lines.
func verificationNotes(name string, v status.Verification, offersApproval bool) []string {
	lines := humanize.VerificationNotes(v)
	if v.Wait != nil && offersApproval {
		lines = append(lines, "Approve it: "+message.Command("marks approve", "", name))
	}
	for i, line := range lines {
		lines[i] = "  " + event.Printable(line)
	}
	return lines
}

func printVerifications(cmd *cobra.Command, n nodeClient, name string, asJSON bool) error {
	list, err := fetchVerifications(cmd, n, name)
	if err != nil {
		return err
	}
	if asJSON {
		return printJSON(cmd.OutOrStdout(), list)
	}
	rows := tableLines(func(t *tabwriter.Writer) {
		printf := printfTo(t)
		printf("TABLE\tOUTCOME\tVERIFIED\tROWS\tDIFFERENCES\tREPAIRED\tNEXT\n")
		for _, v := range list.Outputs {
			next := formatOptionalTime(v.Next)
			if v.Queued {
				next = "queued"
			}
			printf("%s\t%s\t%s\t%d\t%d\t%d\t%s\n", v.Output.String(), cmp.Or(string(v.Verdict), "-"), formatOptionalTime(v.Time), v.Rows, v.Differences, v.Repaired, next)
		}
	})
	lines := []string{rows[0]}
	for i, v := range list.Outputs {
		lines = append(append(lines, rows[i+1]), verificationNotes(name, v, true)...)
	}
	lines = append(lines, verificationLine(name, list.VerificationSummary))
	return printText(cmd.OutOrStdout(), strings.Join(lines, "\n")+"\n")
}

func formatOptionalTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.UTC().Format(time.RFC3339)
}

// approveFlags are the flags of cdcd marks approve.
type approveFlags struct {
	table, contract string
	yes             bool
}

func marksApproveCommand(config *string) *cobra.Command {
	var f approveFlags
	cmd := restCommand(config, &cobra.Command{
		Use:   "approve CONNECTOR",
		Short: "Approve the repairs that wait for an operator",
		Long: `List the repairs that exceed the limits of an automatic repair, and queue them after
a confirmation. Check first that the connector reads the right database. A repair
waits again if it finds many more differences than the command has shown.

The command needs the administer role. The node logs the user and the repairs.`,
		Example: `  cdcd marks approve shop
  cdcd marks approve shop --table shop.orders --yes`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error { return f.run(cmd, n, args[0]) })
	flags := cmd.Flags()
	flags.StringVar(&f.table, "table", "", "select this `database.table`: its change topic, unless --contract is set")
	flags.StringVar(&f.contract, "contract", "", "select the contract with this `topic`")
	flags.BoolVar(&f.yes, "yes", false, "skip the confirmation")
	return cmd
}

func (f approveFlags) run(cmd *cobra.Command, n nodeClient, name string) error {
	list, err := fetchVerifications(cmd, n, name)
	if err != nil {
		return err
	}
	// An empty value, as from an unset shell variable, must not select all repairs.
	byTable, byContract := cmd.Flags().Changed("table"), cmd.Flags().Changed("contract")
	printf := printfTo(cmd.OutOrStdout())
	var repairs []status.Approval
	var deletes, writes int64
	for _, v := range list.Outputs {
		isNamed := v.Output.Contract == f.contract && (v.Output.Table.String() == f.table || (!byTable && f.contract != ""))
		if v.Wait != nil && (isNamed || (!byTable && !byContract)) {
			printf("%s: %s\n  %s\n", v.Output.String(), v.Wait.Reason, humanize.RepairEffect(v.Wait))
			repairs, deletes, writes = append(repairs, v.Wait.Approve(v.Output)), deletes+v.Wait.Deletes, writes+v.Wait.Writes
		}
	}
	if len(repairs) == 0 {
		return fmt.Errorf("no matching repair waits for approval; see %s", message.Command("marks list", "--verifications", name))
	}
	printf("Connector %s will delete %s and publish %s in %s. Check that it reads the right database.\n",
		name, humanize.Plural(int(deletes), "key"), humanize.Plural(int(writes), "row"), humanize.Plural(len(repairs), "topic"))
	if err := confirm(cmd, f.yes, name); err != nil {
		return err
	}
	approved := 0
	for batch := range slices.Chunk(repairs, status.MaxRequestedOutputs) {
		if _, err := n.do(cmd.Context(), http.MethodPost, connectorPath(name, "verifications", "approve"), status.ApproveRequest{Repairs: batch}); err != nil {
			return fmt.Errorf("approved %d of %s: %w", approved, humanize.Plural(len(repairs), "repair"), err)
		}
		approved += len(batch)
	}
	printf("Approved %s. Follow the progress with cdcd status.\n", humanize.Plural(approved, "repair"))
	return nil
}
