package main

import (
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector/property"
)

func connectorsShowCommand(config *string) *cobra.Command {
	var asJSON, showSecrets bool
	cmd := restCommand(config, &cobra.Command{
		Use:     "show CONNECTOR",
		Short:   "Show a connector's state, topics and configuration",
		Example: "  cdcd connectors show shop",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error {
		var c shownConnector
		for path, into := range map[string]any{"": &c, "status": &c.Status, "topics": &c.topics} {
			if err := n.doJSON(cmd.Context(), http.MethodGet, strings.TrimSuffix(connectorPath(args[0], path), "/"), nil, into); err != nil {
				return err
			}
		}
		c.Topics = c.topics[args[0]].Topics
		if !showSecrets && (!asJSON || cmd.Flags().Changed("show-secrets")) {
			c.Config = property.Mask(c.Config)
		}
		if asJSON {
			return printJSON(cmd.OutOrStdout(), c)
		}
		c.print(cmd.OutOrStdout())
		return nil
	})
	jsonFlags(cmd, &asJSON, "print JSON, with the secrets unless --show-secrets=false is given")
	cmd.Flags().BoolVar(&showSecrets, "show-secrets", false, "do not mask passwords and other values that may be secret, such as transform options")
	return cmd
}

// shownConnector is the output of cdcd connectors show.
type shownConnector struct {
	Name   string       `json:"name"`
	Config property.Map `json:"config"`
	Status struct {
		Connector connectorState   `json:"connector"`
		Tasks     []connectorState `json:"tasks"`
	} `json:"status"`
	Topics []string `json:"topics"`

	topics map[string]struct{ Topics []string }
}

type connectorState struct {
	State  string `json:"state"`
	Worker string `json:"worker_id"`
	Trace  string `json:"trace,omitempty"`
}

func (c shownConnector) print(w io.Writer) {
	printf := printfTo(w)
	printf("%s: %s\n", c.Name, strings.ToLower(c.Status.Connector.State))
	for _, task := range c.Status.Tasks {
		printf("task: %s on %s\n", strings.ToLower(task.State), task.Worker)
		if task.Trace != "" {
			printf("      %s\n", strings.TrimSpace(task.Trace))
		}
	}
	for _, topic := range c.Topics {
		printf("topic: %s\n", topic)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Config)) {
		if name != property.Contracts {
			printf("%s=%s\n", name, c.Config[name])
			continue
		}
		printf("%s=\n", name)
		for line := range strings.Lines(c.Config[name]) {
			printf("  %s\n", strings.TrimRight(line, "\r\n"))
		}
	}
}
