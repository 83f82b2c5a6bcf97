// Package sink holds only the aliases of released names. Its subdirectories turn rows into
// records and write them:
//
//	format                      compiles the plan that encodes a table version's rows
//	shape, transform, printer   describe, rewrite and serialise a record
//	target                      the interface that a connector writes to
//	kafka, stdout               its implementations
//	registry, login             clients of schema registries and of identity providers
package sink
