// Package layout describes the records of a change topic without rows, Kafka or a schema registry.
// It runs the connector's own encoder, transforms and converters. The connector's DDL warnings and
// the migration check share it.
package layout
