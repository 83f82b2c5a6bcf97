// Package plain implements Kafka Connect's simple converters for strings ([String]), raw bytes
// ([Bytes]), single numbers ([Number]) and header values ([Simple]).
//
// These printers do not precompute output that rows share. They evaluate each value and then
// encode it; see compile.go.
package plain
