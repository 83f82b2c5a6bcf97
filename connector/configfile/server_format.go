package configfile

import (
	"cmp"
	"slices"
	"strings"
)

// translateFormats sets all three converters, so that the worker's defaults never apply.
// Source: DebeziumServer.start, ConverterBuilder.
func (t *serverTranslation) translateFormats() {
	for _, side := range []string{"key", "value", "header"} {
		converter := side + ".converter"
		// Each of these overrides the previous ones.
		t.copyConverterOptions(side, sourcePrefix+"converter.", true)
		t.copyConverterOptions(side, sourcePrefix+converter+".", false)
		t.copyConverterOptions(side, formatPrefix, true)
		t.copyConverterOptions(side, formatPrefix+side+".", false)
		t.chooseConverter(side)
		if name := sourcePrefix + converter; t.readValue(name) != "" && t.entries[name].value != t.props[converter] {
			t.warn(name, "has no effect, as in Debezium Server; "+formatPrefix+side+" selects the converter")
		}
	}
}

// copyConverterOptions copies the options under prefix. Of the options that all converters share,
// the header converter receives only those that it knows.
func (t *serverTranslation) copyConverterOptions(side, prefix string, shared bool) {
	headerOptions := []string{"class", "schemas.enable", "decimal.format", "replace.null.with.default", "converter.encoding"}
	for _, option := range t.listOptions(prefix) {
		switch {
		case prefix == formatPrefix && hasAnyPrefix(option+".", "key.", "value.", "header.") && !strings.HasPrefix(option, side+".subject.name."):
			// The option belongs to one side. Confluent's <side>.subject.name.strategy only looks so.
		case prefix == formatPrefix+side+"." && strings.HasPrefix(option, "subject.name."):
		case shared && side == "header" && !slices.Contains(headerOptions, option):
		default:
			t.copyProperty(side+".converter."+option, prefix+option)
		}
	}
}

func (t *serverTranslation) chooseConverter(side string) {
	name, converter := formatPrefix+side, side+".converter"
	format := cmp.Or(t.readLiteral(name), "json")
	formats := []string{"json", "jsonbytearray", "clientprovided"}
	if side != "header" {
		formats = append(formats, "avro", "protobuf", "cloudevents", "binary", "simplestring")
	}
	switch class := converter + ".class"; {
	case !slices.Contains(formats, format):
		t.fail(name, "the format %.40q is not supported; want one of %s", format, strings.Join(formats, ", "))
	case t.props[class] != "":
		t.copyProperty(converter, t.sources[class])
	case format == "clientprovided":
		t.fail(name, "clientprovided requires %s.class", name)
	default:
		_, apicurio := t.props[converter+".apicurio.registry.url"]
		t.props[converter], t.sources[converter] = converterClass(format, apicurio && side != "header"), name
	}
	delete(t.props, converter+".class")
	if t.sink == "pulsar" && side == "value" && (format == "jsonbytearray" || format == "clientprovided") {
		t.warn(name, "cdcd uses Pulsar's STRING schema if the converter writes text; Debezium Server uses no schema for this format")
	}
}

func converterClass(format string, apicurio bool) string {
	switch format {
	case "avro":
		if apicurio {
			return "io.apicurio.registry.utils.converter.AvroConverter"
		}
		return "io.confluent.connect.avro.AvroConverter"
	case "protobuf":
		return "io.confluent.connect.protobuf.ProtobufConverter"
	case "cloudevents":
		return "io.debezium.converters.CloudEventsConverter"
	case "binary":
		return "io.debezium.converters.BinaryDataConverter"
	case "simplestring":
		return "org.apache.kafka.connect.storage.StringConverter"
	}
	if apicurio {
		return "io.apicurio.registry.utils.converter.ExtJsonConverter"
	}
	return "org.apache.kafka.connect.json.JsonConverter"
}
