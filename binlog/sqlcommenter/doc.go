// Package sqlcommenter extracts the tags that an application adds to a statement in a
// sqlcommenter comment: /*traceparent='00-…-01',requestId='42'*/.
//
// A string literal may contain untrusted text that looks like such a comment. The package
// therefore scans statements as the server does (comment.go), which depends on the session's
// sql_mode and character set. If the binlog does not record them, it tries every possible mode
// (scan_mode.go) and accepts only comments found in all of them. tags.go parses the comments.
//
// Strings, identifiers and "--" comments are never searched. Comments after a hint or version
// comment that contains quotes or another comment are ignored, because its end is ambiguous.
package sqlcommenter
