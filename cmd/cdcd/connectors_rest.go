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

// forEachConnector runs the callback for every connector in the given files and directories. It
// prints the outcome that the callback returns, followed by one line for each returned note.
func forEachConnector(cmd *cobra.Command, paths []string, do func(configfile.Connector) (done string, notes []string, err error)) error {
	printf := printfTo(cmd.OutOrStdout())
	var errs []error
	for _, path := range paths {
		files, err := readConnectors(path, "")
		errs = append(errs, err)
		for _, f := range files {
			if f.Err != nil {
				errs = append(errs, f.Err)
				continue
			}
			done, notes, err := do(f)
			if err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", f.Name, f.LocateContractErrors(err)))
				continue
			}
			printf("%s: %s\n", f.Name, done)
			for _, note := range slices.Concat(notes, f.Warnings) {
				printf("  %s\n", note)
			}
			printPropertyWarnings(cmd, f)
		}
	}
	return errors.Join(errs...)
}

// connectorPath returns the URL path of a connector or one of its subresources.
func connectorPath(connector string, below ...string) string {
	return "/connectors/" + strings.Join(append([]string{url.PathEscape(connector)}, below...), "/")
}

func connectorsApplyCommand(config *string) *cobra.Command {
	var dry, stopped bool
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
		return forEachConnector(cmd, args, func(f configfile.Connector) (string, []string, error) {
			return n.applyConnector(cmd.Context(), f, dry, stopped, given)
		})
	})
	cmd.Flags().BoolVar(&dry, "dry-run", false, "print the changes without applying them")
	cmd.Flags().BoolVar(&stopped, "stopped", false, "create new connectors stopped, so that their offsets can be set first")
	return cmd
}

// applyConnector creates or updates a connector, and describes the change. config is the
// value of --config, if the flag was given.
func (n nodeClient) applyConnector(ctx context.Context, f configfile.Connector, dry, stopped bool, config string) (outcome string, notes []string, err error) {
	known := property.Map{}
	err = n.doJSON(ctx, http.MethodGet, connectorPath(f.Name, "config"), nil, &known)
	missing := isNotFound(err)
	if err != nil && !missing {
		return "", nil, err
	}
	f.Config = withStoredDestination(f.Config, known)
	wanted := maps.Clone(f.Config)
	wanted["name"] = f.Name // the stored configuration always includes "name"
	outcome, mayAddTables := "created", true
	if stopped {
		outcome = "created, stopped"
	}
	if !missing {
		names := property.Changes(known, wanted)
		if len(names) == 0 {
			return "unchanged", nil, nil
		}
		outcome = "changed: " + strings.Join(names, ", ")
		mayAddTables = slices.ContainsFunc(names, func(name string) bool {
			return strings.HasSuffix(name, "list") || connectorconfig.IsRoutingProperty(name)
		})
	}
	if mayAddTables {
		notes = n.addedTablesWarning(ctx, f, config)
	}
	if dry {
		if wanted[property.Contracts] != "" {
			return "would be " + outcome, notes, n.validateConnector(ctx, f) // the edit may be incompatible
		}
		return "would be " + outcome, notes, nil
	}
	if missing && stopped {
		_, err = n.do(ctx, http.MethodPost, "/connectors", map[string]any{"name": f.Name, "config": f.Config, "initial_state": "STOPPED"})
		return outcome, notes, err
	}
	_, err = n.do(ctx, http.MethodPut, connectorPath(f.Name, "config"), f.Config)
	return outcome, notes, err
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
	return restCommand(config, &cobra.Command{
		Use:   "validate FILE...",
		Short: "Validate connector files on a node",
		Long: `Validate connector files on a running node, which resolves their references and
tests the database login. No connector is created. To also check privileges, server
settings, Kafka and the schema registry, use "cdcd check --connect".`,
		Example: "  cdcd connectors validate shop.json",
		Args:    cobra.MinimumNArgs(1),
	}, func(cmd *cobra.Command, n nodeClient, args []string) error {
		return forEachConnector(cmd, args, func(f configfile.Connector) (string, []string, error) {
			return "valid", nil, n.validateConnector(cmd.Context(), f)
		})
	})
}

// validateConnector returns the validation errors that the node reports.
func (n nodeClient) validateConnector(ctx context.Context, f configfile.Connector) error {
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
		return fmt.Errorf("cannot parse the validation response: %w", err)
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
		Use:   "offsets NAME",
		Short: "Show or set a connector's offsets in Debezium's format",
		Long: `Show a connector's offsets in Debezium's format, or set those of a stopped connector.
Use this command to move a connector between Kafka Connect and cdcd. To diagnose or
repair a position, use "cdcd offsets show" and "cdcd offsets reset".`,
		Example: `  cdcd connectors offsets shop
  cdcd connectors offsets shop --set offsets.json`,
		Args: cobra.ExactArgs(1),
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
	cmd.Flags().StringVar(&from, "set", "", "file with the new offsets, as printed by this command or by Kafka Connect")
	return cmd
}
