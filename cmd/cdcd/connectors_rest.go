package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/api/connect"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/textfile"
)

// restCommand is one that asks a node by Kafka Connect's paths.
func restCommand(config *string, use, short string, args cobra.PositionalArgs, do func(cmd *cobra.Command, n node, args []string) error) *cobra.Command {
	var f nodeFlags
	cmd := &cobra.Command{Use: use, Short: short, Args: args, RunE: func(cmd *cobra.Command, args []string) error {
		f.config = *config
		n, err := f.open()
		if err != nil {
			return err
		}
		return do(cmd, n, args)
	}}
	f.add(cmd)
	return cmd
}

// each does something with every connector of files and folders, and says what came of it.
// The notes are printed on separate lines.
func each(cmd *cobra.Command, paths []string, do func(configfile.Connector) (done string, notes []string, err error)) error {
	tell := printfTo(cmd.OutOrStdout())
	var errs []error
	for _, path := range paths {
		files, err := connectorsIn(path, "")
		errs = append(errs, err)
		for _, f := range files {
			if f.Err != nil {
				errs = append(errs, f.Err)
				continue
			}
			done, notes, err := do(f)
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", f.Name, err))
				continue
			}
			tell("%s: %s\n", f.Name, done)
			for _, note := range notes {
				tell("  %s\n", note)
			}
		}
	}
	return errors.Join(errs...)
}

// pathTo is the path of a connector, or of what is below it.
func pathTo(connector string, below ...string) string {
	return "/connectors/" + strings.Join(append([]string{url.PathEscape(connector)}, below...), "/")
}

// connectorsApplyCommand creates connectors, and gives those that are there another
// configuration.
func connectorsApplyCommand(config *string) *cobra.Command {
	var dry bool
	cmd := restCommand(config, "apply FILE…", "Create the connectors of files, or change them to what the files say", cobra.MinimumNArgs(1),
		func(cmd *cobra.Command, n node, args []string) error {
			given := ""
			if cmd.Flags().Changed("config") {
				given = *config
			}
			return each(cmd, args, func(f configfile.Connector) (string, []string, error) { return n.apply(cmd.Context(), f, dry, given) })
		})
	cmd.Flags().BoolVar(&dry, "dry-run", false, "say what would change, and change nothing")
	return cmd
}

// apply creates or updates a connector, and describes the change. config is the
// value of --config, if the flag was given.
func (n node) apply(ctx context.Context, f configfile.Connector, dry bool, config string) (what string, notes []string, err error) {
	text, err := n.do(ctx, http.MethodGet, pathTo(f.Name, "config"), nil)
	known := property.Map{}
	why, refused := errors.AsType[*connect.Problem](err)
	missing := refused && why.Code == http.StatusNotFound
	if err == nil {
		err = json.Unmarshal(text, &known)
	}
	if err != nil && !missing {
		return "", nil, err
	}
	wanted := maps.Clone(f.Config)
	wanted["name"] = f.Name // as the answer has it
	what, mayAddTables := "created", true
	if !missing {
		names := differing(known, wanted)
		if len(names) == 0 {
			return "unchanged", nil, nil
		}
		what = "changed: " + strings.Join(names, ", ")
		mayAddTables = slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, "list") })
	}
	if mayAddTables {
		notes = n.addedTablesWarning(ctx, f, config)
	}
	if dry {
		return "would be " + what, notes, nil
	}
	_, err = n.do(ctx, http.MethodPut, pathTo(f.Name, "config"), f.Config)
	return what, notes, err
}

// differing are the names of properties that two configurations do not have alike, salts
// hidden.
func differing(a, b property.Map) (names []string) {
	for name := range a {
		if value, there := b[name]; !there || value != a[name] {
			names = append(names, property.PublicName(name))
		}
	}
	for name := range b {
		if _, there := a[name]; !there {
			names = append(names, property.PublicName(name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// connectorsShowCommand prints a connector.
func connectorsShowCommand(config *string) *cobra.Command {
	var asJSON bool
	cmd := restCommand(config, "show NAME", "Show a connector: its state, its configuration, and topics that it has written to", cobra.ExactArgs(1),
		func(cmd *cobra.Command, n node, args []string) error {
			var c shownConnector
			for path, into := range map[string]any{"": &c, "status": &c.Status, "topics": &c.topics} {
				text, err := n.do(cmd.Context(), http.MethodGet, strings.TrimSuffix(pathTo(args[0], path), "/"), nil)
				if err == nil {
					err = json.Unmarshal(text, into)
				}
				if err != nil {
					return err
				}
			}
			c.Topics = c.topics[args[0]].Topics
			if asJSON {
				return printJSON(cmd.OutOrStdout(), c)
			}
			c.print(cmd.OutOrStdout())
			return nil
		})
	jsonFlags(cmd, &asJSON, "print JSON")
	return cmd
}

// shownConnector is what a node answers about a connector.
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
	tell := printfTo(w)
	tell("%s: %s\n", c.Name, strings.ToLower(c.Status.Connector.State))
	for _, task := range c.Status.Tasks {
		tell("task: %s on %s\n", strings.ToLower(task.State), task.Worker)
		if task.Trace != "" {
			tell("      %s\n", strings.TrimSpace(task.Trace))
		}
	}
	for _, topic := range c.Topics {
		tell("topic: %s\n", topic)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Config)) {
		tell("%s=%s\n", name, c.Config[name])
	}
}

// connectorsValidateCommand has a node try configurations, their logins included.
func connectorsValidateCommand(config *string) *cobra.Command {
	return restCommand(config, "validate FILE…", "Have a node look into configurations, and log in to their servers, without running them", cobra.MinimumNArgs(1),
		func(cmd *cobra.Command, n node, args []string) error {
			return each(cmd, args, func(f configfile.Connector) (string, []string, error) {
				return "nothing is wrong", nil, n.validate(cmd.Context(), f)
			})
		})
}

// validate returns what a node finds wrong with a connector.
func (n node) validate(ctx context.Context, f configfile.Connector) error {
	class := f.Config["connector.class"]
	class = class[strings.LastIndexByte(class, '.')+1:]
	if class == "" {
		return errors.New("connector.class is required")
	}
	props := maps.Clone(f.Config)
	props["name"] = f.Name
	text, err := n.do(ctx, http.MethodPut, "/connector-plugins/"+url.PathEscape(class)+"/config/validate", props)
	if err != nil {
		return err
	}
	var found struct {
		Configs []struct {
			Value struct {
				Name   string
				Errors []string
			}
		}
	}
	if err := json.Unmarshal(text, &found); err != nil {
		return fmt.Errorf("the answer is no validation: %w", err)
	}
	var errs []error
	for _, c := range found.Configs {
		for _, problem := range c.Value.Errors {
			errs = append(errs, fmt.Errorf("%s: %s", property.PublicName(c.Value.Name), problem))
		}
	}
	return errors.Join(errs...)
}

// connectorsOffsetsCommand shows a position as Debezium stores it, and sets it.
func connectorsOffsetsCommand(config *string) *cobra.Command {
	var from string
	cmd := restCommand(config, "offsets NAME", "Show where a connector goes on, as Debezium stores it, or set that of a stopped one", cobra.ExactArgs(1),
		func(cmd *cobra.Command, n node, args []string) error {
			method, body := http.MethodGet, any(nil)
			if from != "" {
				text, err := textfile.Read(from)
				if err != nil {
					return err
				}
				if err := json.Unmarshal(text, &body); err != nil {
					return fmt.Errorf("%s: %w", from, err)
				}
				method = http.MethodPatch
			}
			text, err := n.do(cmd.Context(), method, pathTo(args[0], "offsets"), body)
			if err != nil {
				return err
			}
			return printJSON(cmd.OutOrStdout(), json.RawMessage(text))
		})
	cmd.Flags().StringVar(&from, "set", "", "a file with the offsets to go on from, as this command or Kafka Connect prints them")
	return cmd
}
