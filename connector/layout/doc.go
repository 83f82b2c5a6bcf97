// Package layout describes the records of a change topic without rows, Kafka or a schema registry.
// It runs the connector's own encoder, transforms and converters. The connector's DDL warnings and
// the migration check share it. It also determines which columns are published, so that signals,
// notifications and the status page reveal no others.
package layout
