// Package codec implements the column types that the simulated server stores, returns and logs, but
// does not calculate with.
//
// A value is kept as text. It must be valid, and written as SELECT prints it, except that
// fractional seconds and the padding of BINARY may be omitted. A TIMESTAMP is in UTC.
package codec
