package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/internal/health/status"
)

// statusFlags are the flags of cdcd status.
type statusFlags struct {
	nodeFlags

	watch  bool
	asJSON bool
}

func statusCommand() *cobra.Command {
	var f statusFlags
	cmd := &cobra.Command{
		Use:   "status [CONNECTOR]",
		Short: "Show connector health, lag and snapshot progress",
		Long: `Show the health, lag, position and marks of every connector in the cluster, and
the progress of snapshots. Use this command first when you troubleshoot.
For members and leadership, use "cdcd cluster status".

With CONNECTOR, it shows only that connector and the remedy for its error. It exits
with 1 if the connector has failed or the cluster has no leader.

With --watch, it shows the overview of the status page, with failing connectors
first. X marks a failure, ! a warning, and ? an unknown state. STALE means that
the node has no leader or does not respond. Run it without --watch to read the
complete errors and the three newest marks of each reason.

The command uses HTTP, so it also works remotely. It needs a token only if
http.guests is none.`,
		Example: `  cdcd status --watch
  cdcd status shop
  cdcd status --node http://cdc1.example:8083 --json`,
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: connectorNames(&f.config),
		RunE: func(cmd *cobra.Command, args []string) error { return showStatus(cmd, f, args) },
	}
	f.register(cmd)
	addConfigFlag(cmd.Flags(), &f.config)
	cmd.Flags().BoolVar(&f.watch, "watch", false, "show an overview, and refresh it every second until interrupted")
	jsonFlags(cmd, &f.asJSON, "print the node's JSON response")
	cmd.MarkFlagsMutuallyExclusive("watch", "json", "output")
	cmd.MarkFlagsMutuallyExclusive("node", "config")
	return cmd
}

func showStatus(cmd *cobra.Command, f statusFlags, args []string) error {
	node, err := f.newClient()
	if err != nil {
		return err
	}
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	terminal := screenOf(out)
	if f.watch && terminal == nil {
		return errors.New("--watch requires a terminal; in a script, poll with --json")
	}
	body, err := node.do(ctx, http.MethodGet, "/status", nil)
	if err != nil {
		return err
	}
	if f.asJSON && len(args) == 0 {
		_, err := out.Write(body)
		return err
	}
	s, err := parseStatus(body)
	if err != nil {
		return err
	}
	var name string
	var failure error
	if len(args) > 0 {
		name = args[0]
		if _, known := s.Cluster.Connectors[name]; !known && s.Parts[status.ConnectorPrefix+name] == nil {
			return unknownConnectorError(s.Cluster, name)
		}
		s.keepConnector(name)
		failure = s.checkConnector(name)
	}
	switch {
	case f.asJSON:
		return errors.Join(printJSON(out, s), failure)
	case f.watch:
		return watchStatus(ctx, terminal, node, s, name)
	}
	columns := 100
	if terminal != nil {
		columns, _ = terminal.Size()
		s.shortenPositions()
	}
	lines := append(s.renderLines(columns), s.remedyLines(name)...)
	_, err = io.WriteString(out, strings.Join(lines, "\n")+"\n")
	return errors.Join(err, failure)
}

// shortenPositions abbreviates the GTID sets of many servers, which would fill a terminal.
func (s nodeStatus) shortenPositions() {
	const maxBytes = 400 // about eight server UUIDs
	for name, c := range s.Cluster.Connectors {
		if len(c.Position) > maxBytes {
			c.Position = status.Shorten(c.Position, maxBytes) + " (--json prints all)"
			s.Cluster.Connectors[name] = c
		}
	}
}

func (n nodeClient) fetchStatus(ctx context.Context) (nodeStatus, error) {
	body, err := n.do(ctx, http.MethodGet, "/status", nil)
	if err != nil {
		return nodeStatus{}, err
	}
	return parseStatus(body)
}

func parseStatus(body []byte) (nodeStatus, error) {
	var s nodeStatus
	if err := json.Unmarshal(body, &s); err != nil || s.Cluster.Name == "" {
		return s, errors.Join(errors.New("the response is not a cdcd /status document; check the node's address"), err)
	}
	return s, nil
}
