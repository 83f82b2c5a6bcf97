package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	connectorconfig "cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/daemon"
	"cdcd/textfile"
)

// restCommand adds the flags that select a node to cmd, and makes cmd run the callback with a
// client for that node's REST API.
func restCommand(config *string, cmd *cobra.Command, do func(cmd *cobra.Command, n nodeClient, args []string) error) *cobra.Command {
	var f nodeFlags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.config = *config
		n, err := f.newClient()
		if err != nil {
			return err
		}
		return do(cmd, n, args)
	}
	f.register(cmd)
	return cmd
}

// fileResult is the output of cdcd connectors apply and validate for one connector, or for one
// unreadable file.
type fileResult struct {
	Connector string   `json:"connector,omitempty"`
	File      string   `json:"file"`
	Outcome   string   `json:"outcome"`           // created, changed, unchanged, valid or failed
	Changes   []string `json:"changes,omitempty"` // names of properties
	Stopped   bool     `json:"stopped,omitempty"`
	DryRun    bool     `json:"dryRun,omitempty"`
	Notes     []string `json:"notes,omitempty"`
	Warnings  []string `json:"warnings,omitempty"`
	Error     string   `json:"error,omitempty"`
}

func (r fileResult) print(cmd *cobra.Command) {
	printf, outcome := printfTo(cmd.OutOrStdout()), r.Outcome
	if r.DryRun && outcome != "unchanged" {
		outcome = "would be " + outcome
	}
	if r.Stopped {
		outcome += ", stopped"
	}
	if len(r.Changes) > 0 {
		outcome += ": " + strings.Join(r.Changes, ", ")
	}
	printf("%s: %s\n", r.Connector, outcome)
	for _, note := range r.Notes {
		printf("  %s\n", note)
	}
	for _, warning := range r.Warnings {
		printfTo(cmd.ErrOrStderr())("warning: %s: %s\n", r.Connector, warning)
	}
}

// forEachConnector runs the callback for every connector in the given files and directories, and
// prints the results.
func forEachConnector(cmd *cobra.Command, paths []string, asJSON bool, do func(configfile.Connector) (fileResult, error)) error {
	results := []fileResult{}
	var errs []error
	fail := func(name, path string, err error) {
		results, errs = append(results, fileResult{Connector: name, File: path, Outcome: "failed", Error: err.Error()}), append(errs, err)
	}
	for _, path := range paths {
		files, err := readConnectors(path, "")
		if err != nil {
			fail("", path, err)
		}
		for _, f := range files {
			if f.Err != nil {
				fail(f.Name, f.Path, f.Err)
				continue
			}
			r, err := do(f)
			if err != nil {
				fail(f.Name, f.Path, fmt.Errorf("%s: %w", f.Name, f.LocateContractErrors(err)))
				continue
			}
			r.Connector, r.File, r.Notes, r.Warnings = f.Name, f.Path, slices.Concat(r.Notes, f.Warnings), listPropertyWarnings(cmd, f)
			results = append(results, r)
			if !asJSON {
				r.print(cmd)
			}
		}
	}
	if asJSON {
		errs = append(errs, printJSON(cmd.OutOrStdout(), results))
	}
	return errors.Join(errs...)
}

// connectorPath returns the URL path of a connector or one of its subresources.
func connectorPath(connector string, below ...string) string {
	return "/connectors/" + strings.Join(append([]string{url.PathEscape(connector)}, below...), "/")
}

func connectorsApplyCommand(config *string) *cobra.Command {
	var dry, stopped, asJSON bool
	cmd := restCommand(config, &cobra.Command{
		Use:   "apply FILE...",
		Short: "Create or update connectors from files",
		Long: `Create or update the connectors in files or directories, without restarting a node.
"cdcd check --help" lists the file formats.`,
		Example: `  cdcd connectors apply shop.json
  cdcd connectors apply --dry-run connectors.d`,
		Args: cobra.MinimumNArgs(1),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error {
		given := ""
		if cmd.Flags().Changed("config") {
			given = *config
		}
		return forEachConnector(cmd, args, asJSON, func(f configfile.Connector) (fileResult, error) {
			return n.applyConnector(cmd.Context(), f, dry, stopped, given)
		})
	})
	jsonFlags(cmd, &asJSON, "print the results as JSON")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "print the changes without applying them")
	cmd.Flags().BoolVar(&stopped, "stopped", false, "create new connectors stopped, so that their offsets can be set first")
	return cmd
}

// applyConnector creates or updates a connector, and describes the change. config is the
// value of --config, if the flag was given.
func (n nodeClient) applyConnector(ctx context.Context, f configfile.Connector, dry, stopped bool, config string) (r fileResult, err error) {
	known := property.Map{}
	err = n.doJSON(ctx, http.MethodGet, connectorPath(f.Name, "config"), nil, &known)
	missing := isNotFound(err)
	if err != nil && !missing {
		return r, err
	}
	f.Config = withStoredDestination(f.Config, known)
	wanted := maps.Clone(f.Config)
	wanted["name"] = f.Name // the stored configuration always includes "name"
	r = fileResult{Outcome: "created", Stopped: missing && stopped, DryRun: dry}
	mayAddTables := true
	if !missing {
		names := property.Changes(known, wanted)
		if len(names) == 0 {
			r.Outcome = "unchanged"
			return r, nil
		}
		r.Outcome, r.Changes = "changed", names
		mayAddTables = slices.ContainsFunc(names, func(name string) bool {
			return strings.HasSuffix(name, "list") || connectorconfig.IsRoutingProperty(name)
		})
	}
	if mayAddTables {
		r.Notes = n.addedTablesWarning(ctx, f, config)
	}
	if dry {
		if wanted[property.Contracts] != "" {
			return r, n.validateConnector(ctx, f) // the edit may be incompatible
		}
		return r, nil
	}
	if r.Stopped {
		_, err = n.do(ctx, http.MethodPost, "/connectors", map[string]any{"name": f.Name, "config": f.Config, "initial_state": "STOPPED"})
		return r, err
	}
	_, err = n.do(ctx, http.MethodPut, connectorPath(f.Name, "config"), f.Config)
	return r, err
}

// withStoredDestination adds the properties that a node adds to a Pulsar connector. Without them,
// an unchanged file would differ from the stored configuration and restart the connector.
func withStoredDestination(file, stored property.Map) property.Map {
	if stored["cdcd.sink.type"] != "pulsar" {
		return file
	}
	defaults := map[string]string{"tenant": stored["cdcd.sink.pulsar.tenant"], "namespace": stored["cdcd.sink.pulsar.namespace"]}
	return daemon.Config{Pulsar: defaults}.PinDestination(file)
}

func connectorsValidateCommand(config *string) *cobra.Command {
	var asJSON bool
	cmd := restCommand(config, &cobra.Command{
		Use:   "validate FILE...",
		Short: "Validate connector files on a node",
		Long: `Validate connector files on a running node, which resolves their references and
tests the database login. No connector is created. To also check privileges, server
settings, Kafka and the schema registry, use "cdcd check --connect".`,
		Example: "  cdcd connectors validate shop.json",
		Args:    cobra.MinimumNArgs(1),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error {
		return forEachConnector(cmd, args, asJSON, func(f configfile.Connector) (fileResult, error) {
			return fileResult{Outcome: "valid"}, n.validateConnector(cmd.Context(), f)
		})
	})
	jsonFlags(cmd, &asJSON, "print the results as JSON")
	return cmd
}

// validateConnector returns the validation errors that the node reports.
func (n nodeClient) validateConnector(ctx context.Context, f configfile.Connector) error {
	class := f.Config["connector.class"]
	class = class[strings.LastIndexByte(class, '.')+1:]
	if class == "" {
		return errors.New("connector.class is required in the connector's configuration")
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
		return fmt.Errorf("cannot parse the validation response: %w; check that the URL leads to a cdcd node", err)
	}
	var errs []error
	for _, c := range found.Configs {
		for _, problem := range c.Value.Errors {
			errs = append(errs, fmt.Errorf("%s: %s", property.PublicName(c.Value.Name), problem))
		}
	}
	return errors.Join(errs...)
}

func connectorsOffsetsCommand(config *string) *cobra.Command {
	var from string
	cmd := restCommand(config, &cobra.Command{
		Use:   "offsets CONNECTOR",
		Short: "Show or set a connector's offsets in Debezium's format",
		Long: `Show a connector's offsets in Debezium's format, or set those of a stopped connector.
Use this command to move a connector between Kafka Connect and cdcd. To diagnose or
repair a position, use "cdcd offsets show" and "cdcd offsets reset".`,
		Example: `  cdcd connectors offsets shop
  cdcd connectors offsets shop --set offsets.json`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: connectorNames(config),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error {
		method, body := http.MethodGet, any(nil)
		if from != "" {
			text, err := textfile.Read(from)
			if err != nil {
				return err
			}
			if err := json.Unmarshal(text, &body); err != nil {
				return fmt.Errorf("%s: %w", from, err)
			}
			method, n.noTimeout = http.MethodPatch, true
		}
		text, err := n.do(cmd.Context(), method, connectorPath(args[0], "offsets"), body)
		if err != nil {
			return err
		}
		return printJSON(cmd.OutOrStdout(), json.RawMessage(text))
	})
	cmd.Flags().Bool("json", false, "print JSON, which is the only format of this command")
	cmd.Flags().StringVar(&from, "set", "", "file with the new offsets, as printed by this command or by Kafka Connect")
	return cmd
}
