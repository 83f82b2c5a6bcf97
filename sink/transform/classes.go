package transform

import (
	"fmt"
	"strings"
)

// New returns the transform of a class, which has its options. What is wrong with those is
// in [Options.Errors]. Classes may be named
// without their package.
func New(class string, o *Options) (Transform, error) {
	name, part, parted := strings.Cut(class[strings.LastIndexByte(class, '.')+1:], "$")
	s := side(part == "Key")
	if sided := sidedClasses()[name]; sided != nil {
		if part != "Key" && part != "Value" {
			return nil, fmt.Errorf("%s: name %s$Key or %s$Value", class, name, name)
		}
		return withLegacyVariant(o, s, func(o *Options) Transform { return sided(o, s) }), nil
	}
	if name == "Filter" && strings.HasPrefix(class, "org.apache.kafka.") { // both have one
		name = kafkaFilter
	}
	if whole := wholeClasses()[name]; whole != nil && !parted {
		return withLegacyVariant(o, ofValue, whole), nil
	}
	return nil, unknown(class, name)
}

// sidedClasses are the transforms of Kafka Connect for keys or values.
func sidedClasses() map[string]func(*Options, side) Transform {
	return map[string]func(*Options, side) Transform{
		"ReplaceField": newReplaceField, "InsertField": newInsertField, "HoistField": newHoistField,
		"ExtractField": newExtractField, "HeaderFrom": newHeaderFrom, "SetSchemaMetadata": newSetSchemaMetadata,
		"Flatten": newFlatten, "MaskField": newMaskField, "Cast": newCast, "TimestampConverter": newTimestampConverter,
	}
}

// kafkaFilter is the Filter of Kafka Connect, which has no condition.
const kafkaFilter = "transforms.Filter"

// wholeClasses are the transforms for whole records.
func wholeClasses() map[string]func(*Options) Transform {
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

// unknown says why there is no transform of a class.
func unknown(class, name string) error {
	switch name {
	case "ExtractNewDocumentState", "MongoEventRouter", "MongoDataConverter":
		return fmt.Errorf("%q is for MongoDB: for MySQL and MariaDB there are ExtractNewRecordState and EventRouter", class)
	case "DecodeLogicalDecodingMessageContent", "TimescaleDb":
		return fmt.Errorf("%q is for PostgreSQL: MySQL and MariaDB have no such events", class)
	case "OpenLineage":
		return fmt.Errorf("%q is not there: cdcd tells no OpenLineage server of its data", class)
	}
	return fmt.Errorf("%q is not known. Those of Kafka Connect are, and of Debezium those for MySQL (transforms.md lists them). "+
		"A Filter or a ContentBasedRouter with an expression may take its place", class)
}
