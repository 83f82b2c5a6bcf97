// Package plain implements Kafka Connect's simple converters for strings ([String]), raw bytes
// ([Bytes]), single numbers ([Number]) and header values ([Simple]).
//
// These converters evaluate and encode the whole value for every row. They do not precompute
// the constant parts; see compile.go.
package plain
