// Package describe returns the schemas that consumers need to read the records of a contract. It
// runs the connector's own converters, without a table or a registry.
package describe
