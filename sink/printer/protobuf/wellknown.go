package protobuf

import (
	"fmt"
	"strings"

	"cdcd/sink/shape"
)

// wellKnownType is a predefined message that the schema registry already contains.
type wellKnownType struct{ file, name string }

// logicalTypes maps Kafka Connect's logical types to well-known types.
var logicalTypes = map[string]wellKnownType{
	shape.DecimalName:   {"confluent/type/decimal.proto", "confluent.type.Decimal"},
	shape.DateName:      {"google/type/date.proto", "google.type.Date"},
	shape.TimeName:      {"google/type/timeofday.proto", "google.type.TimeOfDay"},
	shape.TimestampName: {"google/protobuf/timestamp.proto", "google.protobuf.Timestamp"},
}

const wrappersFile = "google/protobuf/wrappers.proto"

// wrapper is a message that holds a single value.
type wrapper struct {
	name  string
	index byte // message index in wrappers.proto
}

var wrappers = [...]wrapper{
	shape.Float64: {"DoubleValue", 0}, shape.Float32: {"FloatValue", 1}, shape.Int64: {"Int64Value", 2},
	shape.Int32: {"Int32Value", 4}, shape.Int16: {"Int32Value", 4}, shape.Int8: {"Int32Value", 4},
	shape.Boolean: {"BoolValue", 6}, shape.String: {"StringValue", 7}, shape.Bytes: {"BytesValue", 8},
}

// wellKnownTypeFor returns the well-known type for a schema, or nil if there is none.
func (c Converter) wellKnownTypeFor(s *shape.Schema) *wellKnownType {
	if m, ok := logicalTypes[s.Name]; ok {
		return &m
	}
	if c.needsWrapper(s) {
		return &wellKnownType{wrappersFile, "google.protobuf." + wrappers[s.Kind].name}
	}
	return nil
}

// needsWrapper reports whether a field uses a wrapper message to distinguish null from zero.
func (c Converter) needsWrapper(s *shape.Schema) bool {
	return c.Wrappers && s.Optional && isScalar(s)
}

func isScalar(s *shape.Schema) bool {
	_, is := logicalTypes[s.Name]
	return !is && s.Kind < shape.Array
}

// wrapperSchema returns the schema (wrappers.proto) and the message indexes for a key or value
// that is not a struct.
//
// For a decimal, date or time, Confluent's converter also registers wrappers.proto, but writes
// a message such as google.type.Date. That message is not in wrappers.proto, so the list of
// indexes is empty.
func (c Converter) wrapperSchema(topic string, s *shape.Schema) (Schema, []byte, error) {
	if s.Kind >= shape.Array {
		return Schema{}, nil, fmt.Errorf("cannot write %s as a whole key or value in Protobuf; keep it in a struct", s)
	}
	w := wrappers[s.Kind]
	indexes := []byte{0}
	if w.index > 0 && isScalar(s) {
		indexes = []byte{2, 2 * w.index} // the count and the index, as zigzag varints
	}
	text := wrappersText
	if !c.LegacySchemas {
		text = strings.ReplaceAll(text, " = 1;", ` = 1 [json_name = "value"];`)
	}
	return Schema{Topic: topic, Name: "google.protobuf." + w.name, Text: text}, indexes, nil
}

// wrappersText is the text of Google's wrappers.proto, with field options removed.
const wrappersText = `syntax = "proto3";
package google.protobuf;

option java_package = "com.google.protobuf";
option java_outer_classname = "WrappersProto";
option java_multiple_files = true;
option go_package = "google.golang.org/protobuf/types/known/wrapperspb";
option cc_enable_arenas = true;
option objc_class_prefix = "GPB";
option csharp_namespace = "Google.Protobuf.WellKnownTypes";

message DoubleValue {
  double value = 1;
}
message FloatValue {
  float value = 1;
}
message Int64Value {
  int64 value = 1;
}
message UInt64Value {
  uint64 value = 1;
}
message Int32Value {
  int32 value = 1;
}
message UInt32Value {
  uint32 value = 1;
}
message BoolValue {
  bool value = 1;
}
message StringValue {
  string value = 1;
}
message BytesValue {
  bytes value = 1;
}
`
