// Package fallback manages a connector's use of the binlog archive: it keeps the archive open
// between sessions, explains its errors, and warns of tables that it lacks. The reading itself is in
// binlog.Tailer.
package fallback
