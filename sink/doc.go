// Package sink holds only deprecated aliases of moved names. Its subdirectories turn rows into
// records and write them:
//
//	format                      builds the encoder for the rows of a table definition
//	shape, transform, printer   describe, rewrite and serialise a record
//	target                      the interface that a connector writes to
//	kafka, stdout               its implementations
//	registry, login             clients of schema registries and of identity providers
package sink
