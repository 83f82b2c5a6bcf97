// Package avro encodes records as the AvroConverters of Confluent, Apicurio and AWS Glue do, byte for
// byte.
//
// schema.go generates the schema text, value.go encodes a [shape.Value], and column.go encodes
// row values directly. Package registry registers the schemas and provides the ID prefix of
// each value.
//
// Confluent 7 prints a FLOAT default such as 0.1 with more digits than Confluent 8. The form of
// release 8 is registered, unless the subject already contains the other; see [WidenFloatDefaults].
package avro
