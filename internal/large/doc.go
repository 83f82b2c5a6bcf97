// Package large publishes values that exceed their topic's size limit. It wraps a session's
// sink, and replaces such a record with a reference to an object, or with parts.
//
// The replacement happens inside one Append call. The pipeline has numbered the record by then,
// and cannot commit or split a transaction between two parts.
package large
