// Package ddlfuzz contains only a test. It runs random sequences of DDL and row changes on real
// servers, decodes the binlog, and compares the result with the server.
//
//	generator ──▶ server ──▶ binlog ──▶ binlog.Tailer, schema.Tracker
//	    ▲           │                       │
//	    └─ state ◀──┤ information_schema ──▶ = the tracked tables
//	                └ SELECT ──────────────▶ = the decoded rows
//
// After each statement, the tracker's tables must match information_schema and SHOW CREATE
// TABLE. After row changes, applying the row events to the previous contents must produce the
// result of SELECT. Rows are compared in a text form that does not use the code under test
// (render_test.go).
//
// The generator uses a seed and the current information_schema, so the server accepts most
// statements. Rejected statements leave nothing in the binlog and are counted. A failure prints
// its seed; set CDCD_SEED to run that sequence first. A failing sequence is minimized by
// removing statements while it still fails.
//
// make test runs a few sequences, and make test-all runs 2,000 on each server.
package ddlfuzz
