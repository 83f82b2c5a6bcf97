package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/contract/offline"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/registry"
)

const contractSchemaHelp = `Print the schema that a connector registers for a contract. The command needs no
database and no registry.

FILE is a contract file or directory. --format selects Confluent's converter with
its default options. --connector uses that connector's converter instead, and its
contracts if FILE is omitted.

A Protobuf decimal needs Confluent's .proto files, which are in the Maven artifact
io.confluent:kafka-protobuf-types. --format protobuf adds the import of
confluent/meta.proto, which protoc needs and the registered schema lacks. To
register a schema yourself, print it with --connector.

For CloudEvents, the first line is the schema of the data attribute. If the event
is Avro too, its schema is the second line.`

// contractSchemaFlags are the flags of cdcd contract schema.
type contractSchemaFlags struct {
	inputs        contractInputs
	format, topic string
	key           bool
}

func contractSchemaCommand() *cobra.Command {
	var f contractSchemaFlags
	cmd := &cobra.Command{
		Use:   "schema [FILE]",
		Short: "Print a contract's Avro, Protobuf or JSON Schema",
		Long:  contractSchemaHelp,
		Example: `  cdcd contract schema orders.yaml --format protobuf > orders.proto
  cdcd contract schema --connector shop.json --topic shop.orders.v1 --key`,
		Args: cobra.MaximumNArgs(1),
		RunE: f.run,
	}
	flags := cmd.Flags()
	flags.StringVar(&f.format, "format", "avro", "schema format: avro, protobuf or json-schema")
	flags.StringArrayVar(&f.inputs.files, "connector", nil, "use the converter settings of this connector file")
	flags.StringVar(&f.inputs.config, "config", "", "cdcd.yaml with the default converter settings for --connector")
	flags.StringVar(&f.topic, "topic", "", "topic of the contract, if there are several")
	flags.BoolVar(&f.key, "key", false, "print the key's schema instead of the value's")
	cmd.MarkFlagsMutuallyExclusive("format", "connector")
	return cmd
}

func (f *contractSchemaFlags) run(cmd *cobra.Command, paths []string) error {
	connector, err := f.loadConnector(cmd)
	if err != nil {
		return err
	}
	if len(paths) > 0 {
		if connector.Config[property.Contracts], _, err = configfile.ReadContracts(paths...); err != nil {
			return err
		}
	}
	cfg, err := connector.Parse()
	if err != nil {
		return err
	}
	c, err := f.selectContract(cfg.Format.Contracts)
	if err != nil {
		return err
	}
	schemas, err := f.collectSchemas(cmd.Context(), cfg.Format, c)
	if err != nil {
		return err
	}
	if len(schemas) == 0 {
		return fmt.Errorf("the converter of connector %s registers no schema; pass the contract file with --format instead of --connector", cfg.Name)
	}
	text := strings.Join(schemas, "\n")
	if f.format == "protobuf" && strings.Contains(text, "(confluent.field_meta)") {
		text = strings.Replace(text, "\nimport ", "\nimport \"confluent/meta.proto\";\nimport ", 1)
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), text)
	return err
}

// loadConnector returns the connector of --connector, or one with the converters for --format.
func (f *contractSchemaFlags) loadConnector(cmd *cobra.Command) (*offline.Connector, error) {
	switch all, err := f.inputs.addConnectorFiles(cmd, nil); {
	case err != nil:
		return nil, err
	case len(all) > 1:
		return nil, usageError{fmt.Errorf("--connector names %d connectors; pass a file with only one", len(all))}
	case len(all) == 1:
		return all[0], nil
	}
	class, ok := map[string]string{"avro": "avro.Avro", "protobuf": "protobuf.Protobuf", "json-schema": "json.JsonSchema"}[f.format]
	if !ok {
		return nil, usageError{fmt.Errorf("--format %q: must be avro, protobuf or json-schema", f.format)}
	}
	c := defaultConnector()
	for _, side := range []string{"key.converter", "value.converter"} {
		c.Config[side], c.Config[side+".schema.registry.url"] = "io.confluent.connect."+class+"Converter", "unused"
	}
	return c, nil
}

func (f *contractSchemaFlags) selectContract(all []*contract.Contract) (*contract.Contract, error) {
	if len(all) == 0 {
		return nil, usageError{errors.New("no contract found; pass a contract file")}
	}
	var topics []string
	for _, c := range all {
		if c.Topic == f.topic || f.topic == "" && len(all) == 1 {
			return c, nil
		}
		topics = append(topics, c.Topic)
	}
	return nil, usageError{fmt.Errorf("--topic must be one of: %s", strings.Join(topics, ", "))}
}

// collectSchemas returns the schemas that the key or value converter registers for c.
func (f *contractSchemaFlags) collectSchemas(ctx context.Context, cfg format.Config, c *contract.Contract) (_ []string, err error) {
	var keys, values schemaCollector
	if cfg.KeyPrinter, err = config.OpenRegistry(ctx, cfg.KeyPrinter, keys.open); err != nil {
		return nil, err
	}
	if cfg.ValuePrinter, err = config.OpenRegistry(ctx, cfg.ValuePrinter, values.open); err != nil {
		return nil, err
	}
	enc, err := format.NewEncoder(cfg)
	if err != nil {
		return nil, err
	}
	if err = enc.RegisterContract(c); f.key {
		return keys, err
	}
	return values, err
}

// schemaCollector replaces a schema registry, and stores each distinct schema.
type schemaCollector []string

func (c *schemaCollector) open(registry.Config) (config.SchemaIDs, error) { return c, nil }

// ID implements [config.SchemaIDs].
func (c *schemaCollector) ID(_ context.Context, s registry.Schema) (int64, error) {
	if text := strings.TrimSuffix(s.Text, "\n"); !slices.Contains(*c, text) {
		*c = append(*c, text)
	}
	return 1, nil
}
