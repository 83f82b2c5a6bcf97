// Package detect finds the causes of marks in the life of a session: damaged or used topics, a new
// position, an edit of the configuration, and changed record keys. It also keeps the recorder's tables
// and notes current. Packages unlogged and cascade find the causes in the binlog.
//
// A session creates an [Observer], and reports these events in order:
//
//   - [Observer.Takeover] fences the previous writer.
//   - [Observer.Begin] and the steps of a [Start] lead to the first commit.
//   - [Observer.DDL] and [Observer.FirstRecord] follow the stream and the snapshots.
//   - [Observer.End] follows the closing of the sink.
//
// [Reset] and [NoteReplaced] describe the operations on a connector that does not run.
package detect
