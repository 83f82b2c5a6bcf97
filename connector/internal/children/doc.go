// Package children finds the rows that foreign keys change without row events, for a repair by key.
//
// A [Tracer] keeps a read view that is a few seconds old, and a journal of the streamed changes that the
// view may lack. Together they give the children that a parent had just before its change. The tracer
// repeats the cascade on those rows, and passes the result to package keyed. In any doubt, the mark is
// left to a scan.
//
//	family.go   the tables that foreign keys connect
//	tracer.go   the methods that the binlog reader calls
//	journal.go  the transactions of a family
//	views.go    the life of the read views; xa.go for the XA commits that they contain
//	replay.go   repeats the cascades of a journal
//	lookup.go   the queries in a view
//
// docs/internals/cascades.md explains why the result is complete.
package children
