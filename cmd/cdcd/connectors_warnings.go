package main

import (
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"cdcd/connector/configfile"
	"cdcd/daemon"
	"cdcd/internal/base/message"
)

// addedTablesWarning returns a warning if a connector file adds tables, or changes their topics,
// without publishing their existing rows. Call it before the file is applied. The last argument, if not empty,
// is the --config value for the snapshot commands that the warning suggests.
func (n nodeClient) addedTablesWarning(ctx context.Context, f configfile.Connector, config string) []string {
	const maxNamed = 20
	var added struct{ Tables, Commands []string }
	err := n.doJSON(ctx, http.MethodPost, connectorPath(f.Name, "added-tables"), f.Config, &added)
	switch {
	case isNotFound(err): // older releases lack this endpoint
		return nil
	case err != nil:
		return []string{"warning: cannot check whether the file adds tables that need a snapshot: " + err.Error()}
	case len(added.Tables) == 0:
		return nil
	}
	lines := []string{"warning: these tables are added or get other topics, and their existing rows are not published: " + message.List(added.Tables, maxNamed)}
	lines = append(lines, "Set cdcd.snapshot.new.tables=true to snapshot the tables of future changes automatically.")
	if len(added.Commands) > 0 {
		lines = append(lines, "To snapshot these tables, wait until the connector is streaming, then run:")
	}
	for _, command := range added.Commands {
		if config != "" {
			command += " --config " + message.ShellQuote(config)
		}
		lines = append(lines, "  "+command)
	}
	return lines
}

// listPropertyWarnings returns the property warnings of cdcd check for a connector. With
// --node, the worker's defaults are known only if --config is given too.
func listPropertyWarnings(cmd *cobra.Command, f configfile.Connector) (lines []string) {
	var node daemon.Config
	if flags := cmd.Flags(); flags.Changed("config") || !flags.Changed("node") {
		node, _ = daemon.LoadConfig(flags.Lookup("config").Value.String()) // the node has accepted the connector
	}
	warnings, _ := node.ConnectorWorker().Inspect(f.Name, node.PinDestination(f.Config))
	for _, w := range warnings {
		lines = append(lines, f.LocateProperties(w.String()))
	}
	return lines
}
