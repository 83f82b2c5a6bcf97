// Package edit finds the outputs whose columns an edit of the configuration hides or reveals.
//
// A note holds the column rules and transforms of the last start. The next start applies both these and
// its own to the same table definitions, so DDL in between makes no difference. If the note cannot
// hold a part, such as transforms without cluster.secret, a change of its digest affects every output.
package edit
