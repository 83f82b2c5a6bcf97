package transform

import (
	"fmt"
	"strings"
)

// New returns the transform for a Java class name, whose package may be omitted. Invalid
// options are reported by [Options.Errors].
func New(class string, o *Options) (Transform, error) {
	name, part, hasSuffix := strings.Cut(class[strings.LastIndexByte(class, '.')+1:], "$")
	s := side(part == "Key")
	if sided := keyValueClasses()[name]; sided != nil {
		if part != "Key" && part != "Value" {
			return nil, fmt.Errorf("%s: the class name needs a suffix; use %s$Key or %s$Value", class, name, name)
		}
		return withLegacyVariant(o, s, func(o *Options) Transform { return sided(o, s) }), nil
	}
	if name == "Filter" && strings.HasPrefix(class, "org.apache.kafka.") { // Kafka Connect and Debezium both have a class Filter
		name = kafkaFilter
	}
	if whole := recordClasses()[name]; whole != nil && !hasSuffix {
		return withLegacyVariant(o, valueSide, whole), nil
	}
	return nil, unsupportedClassError(class, name)
}

// keyValueClasses returns the constructors of the transforms that have $Key and $Value
// variants.
func keyValueClasses() map[string]func(*Options, side) Transform {
	return map[string]func(*Options, side) Transform{
		"ReplaceField": newReplaceField, "InsertField": newInsertField, "HoistField": newHoistField,
		"ExtractField": newExtractField, "HeaderFrom": newHeaderFrom, "SetSchemaMetadata": newSetSchemaMetadata,
		"Flatten": newFlatten, "MaskField": newMaskField, "Cast": newCast, "TimestampConverter": newTimestampConverter,
	}
}

// kafkaFilter names Kafka Connect's Filter, which unlike Debezium's has no condition option.
const kafkaFilter = "transforms.Filter"

// recordClasses returns the constructors of the transforms that apply to whole records.
func recordClasses() map[string]func(*Options) Transform {
	return map[string]func(*Options) Transform{
		"RegexRouter": newRegexRouter, "TimestampRouter": newTimestampRouter, "ValueToKey": newValueToKey,
		"InsertHeader": newInsertHeader, "DropHeaders": newDropHeaders, kafkaFilter: newDrop,

		"ExtractNewRecordState": newUnwrap, "UnwrapFromEnvelope": newUnwrap, "EventRouter": newOutbox,
		"ByLogicalTableRouter": func(o *Options) Transform {
			return newLogicalRouter(o, "__dbz__physicalTableIdentifier", "logical.table.cache.size", "logical.destination.cache.size")
		},
		"ToLogicalTopicRouter": func(o *Options) Transform {
			return newLogicalRouter(o, "__dbz__sourceIdentifier", "logical.destination.cache.size")
		},
		"Filter":                    newFilter,
		"ContentBasedRouter":        newContentRouter,
		"ExtractChangedRecordState": newChanged,
		"ExtractSchemaToNewRecord":  newSourceSchema,
		"HeaderToValue":             newHeaderToValue,
		"PartitionRouting":          newPartitionRouting,
		"TimezoneConverter":         newTimezone,
		"SchemaChangeEventFilter":   newSchemaChangeFilter,
		"ReadToInsertEvent":         newReadToInsert,
		"SwapGeometryCoordinates":   newSwapGeometry,
		"GeometryFormatTransformer": newGeometryFormat,
		"VectorToJsonConverter":     newVectorToJSON,
		"EnforceRecordSize":         newRecordSize,
		"ActivateTracingSpan":       newTracing,
	}
}

// unsupportedClassError explains why a transform class is not supported.
func unsupportedClassError(class, name string) error {
	switch name {
	case "ExtractNewDocumentState", "MongoEventRouter", "MongoDataConverter":
		return fmt.Errorf("%q is for MongoDB; use ExtractNewRecordState or EventRouter for MySQL and MariaDB", class)
	case "DecodeLogicalDecodingMessageContent", "TimescaleDb":
		return fmt.Errorf("%q is for PostgreSQL: MySQL and MariaDB have no such events; remove the transform", class)
	case "":
		return fmt.Errorf("%q is not a transform class name; set the transform's type property", class)
	case "OpenLineage":
		return fmt.Errorf("%q is not supported: cdcd does not send OpenLineage events; remove the transform, and derive lineage from GET /connectors/NAME/topics", class)
	}
	return fmt.Errorf("unknown transform %q: cdcd does not run custom Java classes; "+
		"use a built-in transform (see docs/reference/transform-options.md) or a contract, or move the class to the sink connector", class)
}
