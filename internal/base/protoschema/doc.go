// Package protoschema tokenizes the Protobuf schemas in a schema registry. A full compiler would
// enlarge the binary, and would reject package names that Confluent's converter accepts.
package protoschema
