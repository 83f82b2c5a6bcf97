package main

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/contract/describe"
	"cdcd/internal/contract/offline"
	"cdcd/sink/contract"
)

const contractSchemaHelp = `Print the schema of a published topic, as its connector writes it. That is the
registered schema if the converter uses a registry, and otherwise a JSON Schema of
the whole value. The command needs no database and no registry.

The connector comes from the running cluster, or from --connector-file. A file
inherits the converters in cdcd.yaml only if you pass --config. If the connector
writes JSON but registers another kind of schema, pass --format json-schema. For
CloudEvents with Avro, the first line is the schema of the data attribute, and a
second line is that of an Avro event.

FILE is a contract file or directory, and replaces the contracts of
--connector-file. Without a connector, --format selects Confluent's converter with
its default options.

A Protobuf decimal needs Confluent's .proto files, which are in the Maven artifact
io.confluent:kafka-protobuf-types. --format protobuf adds the import of
confluent/meta.proto, which protoc needs and the registered schema lacks.

The exit code is 2 if --format is invalid, or the arguments do not select one contract.`

// contractSchemaFlags are the flags of cdcd contract schema.
type contractSchemaFlags struct {
	inputs        contractInputs
	format, topic string
	key           bool
}

func contractSchemaCommand() *cobra.Command {
	var f contractSchemaFlags
	cmd := &cobra.Command{
		Use:   "schema [CONNECTOR TOPIC | FILE]",
		Short: "Print a contract's Avro, Protobuf or JSON Schema",
		Long:  contractSchemaHelp,
		Example: `  cdcd contract schema shop shop.orders.v1 > orders.schema.json
  cdcd contract schema shop shop.orders.v1 --connector-file shop.json --key
  cdcd contract schema orders.yaml --format protobuf > orders.proto`,
		Args: cobra.MaximumNArgs(2),
		RunE: f.run,
	}
	flags := cmd.Flags()
	flags.StringVar(&f.format, "format", "avro", "schema format without a connector: avro, protobuf or json-schema")
	f.inputs.registerConnectorFlags(cmd)
	flags.StringVar(&f.topic, "topic", "", "topic of the contract, if FILE contains several")
	flags.BoolVar(&f.key, "key", false, "print the key's schema instead of the value's")
	return cmd
}

func (f *contractSchemaFlags) run(cmd *cobra.Command, paths []string) error {
	if len(paths) == 2 {
		if f.topic != "" {
			return errors.New("--topic cannot be combined with the arguments CONNECTOR and TOPIC")
		}
		f.inputs.only, f.topic, paths = paths[:1], paths[1], nil
	}
	connector, err := f.loadConnector(cmd)
	if err != nil {
		return err
	}
	if len(paths) > 0 {
		if connector.Config[property.Contracts], _, err = configfile.ReadContracts(paths...); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w; to name a connector, add its topic: cdcd contract schema CONNECTOR TOPIC", err)
		} else if err != nil {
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
	key, schemas, err := describe.Contract(cmd.Context(), cfg.Format, c)
	if err != nil {
		return err
	}
	if f.key {
		schemas = key
	}
	text, err := f.selectSchema(schemas)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), text)
	f.printAssumption(cmd, connector)
	return err
}

// printAssumption prints a note on stderr if the topic may have another converter than the schema.
func (f *contractSchemaFlags) printAssumption(cmd *cobra.Command, c *offline.Connector) {
	converter := "value.converter"
	if f.key {
		converter = "key.converter"
	}
	switch {
	case !c.Local:
	case len(f.inputs.files) == 0 && f.format == "json-schema":
		cmd.PrintErrln("note: this schema is for Confluent's JsonSchemaConverter; for another converter, run: cdcd contract schema CONNECTOR TOPIC")
	case c.Config[converter] == "" && f.inputs.node == "" && !cmd.Flags().Changed("config"):
		cmd.PrintErrf("note: the connector sets no %s, so this schema is for the default; pass --config if cdcd.yaml sets one\n", converter)
	}
}

// loadConnector returns the selected connector, or one with the converters for --format.
func (f *contractSchemaFlags) loadConnector(cmd *cobra.Command) (_ *offline.Connector, err error) {
	var all []*offline.Connector
	if f.inputs.node != "" || (len(f.inputs.only) > 0 && len(f.inputs.files) == 0) {
		if all, err = f.inputs.fetchConnectors(cmd.Context(), "a connector requires --connector-file"); err != nil {
			return nil, err
		}
	}
	switch all, err = f.inputs.addConnectorFiles(cmd, all); {
	case err != nil:
		return nil, err
	case len(all) > 1, len(all) == 0 && f.inputs.node != "":
		return nil, usageError{fmt.Errorf("found %d connectors; select one, as in: cdcd contract schema CONNECTOR TOPIC", len(all))}
	case len(all) == 1 && cmd.Flags().Changed("format") && f.format != "json-schema":
		return nil, errors.New("the connector's converter determines the format; omit --format")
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
		return nil, usageError{errors.New("no contract found; pass a contract file, or a connector that has contracts")}
	}
	var topics []string
	for _, c := range all {
		if c.Topic == f.topic || (f.topic == "" && len(all) == 1) {
			return c, nil
		}
		topics = append(topics, c.Topic)
	}
	return nil, usageError{fmt.Errorf("TOPIC or --topic must be one of: %s", strings.Join(topics, ", "))}
}

// selectSchema returns the text to print for a key or value.
func (f *contractSchemaFlags) selectSchema(s describe.Schemas) (string, error) {
	switch {
	case f.format != "json-schema" && len(s.Registered) > 0:
		text := strings.Join(s.Registered, "\n")
		if f.format == "protobuf" && strings.Contains(text, "(confluent.field_meta)") {
			text = strings.Replace(text, "\nimport ", "\nimport \"confluent/meta.proto\";\nimport ", 1)
		}
		return text, nil
	case s.JSON != "":
		return s.JSON, nil
	case len(s.Registered) > 0:
		return "", errors.New("the connector's converter does not write JSON; omit --format")
	}
	return "", errors.New("the connector's converter has no schema; use a JSON, Avro or Protobuf converter")
}
