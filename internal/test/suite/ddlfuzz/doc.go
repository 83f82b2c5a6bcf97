// Package ddlfuzz contains only tests. They run random sequences of DDL and row changes on real
// servers, and compare what cdcd reads from the binlog with the server.
//
// Package sqlgen uses a seed and the current information_schema, so the server accepts most
// statements. Rejected statements are counted. A failure prints its seed; set CDCD_SEED to run
// that sequence first. A failing sequence is minimized by removing statements while it still fails.
//
// # TestSequences
//
//	generator ──▶ server ──▶ binlog ──▶ binlog.Tailer, schema.Tracker
//	    ▲           │                       │
//	    └─ state ◀──┤ information_schema ──▶ = the tracked tables
//	                └ SELECT ──────────────▶ = the decoded rows
//
// After each statement, the tracker's tables must match information_schema and SHOW CREATE
// TABLE. After row changes, applying the row events to the previous contents must produce the
// result of SELECT. Rows are compared in a text form that does not use the code under test
// (render_test.go). make test-all runs 2,000 sequences on each server.
//
// # TestRound
//
// TestRound adds every form of DML, and uses the cdcd binary with the default
// binlog_row_metadata. The connector is stopped while several sequences run, and each sequence
// ends with DDL on all tables, so the connector cannot recover a definition from the server. Then:
//
//  1. The records of each series of row changes, applied to the rows before it, must produce the
//     rows after it. round_values_test.go compares the values without cdcd's conversions.
//  2. An incremental and a blocking snapshot must each equal SELECT.
//  3. After more row changes, cdcd verify must find no difference.
//
// Each exception is a documented limit, and has a comment with the word "limit".
//
// make test-integrations runs a few sequences of a fixed seed. make test-all runs 200,000 accepted statements of
// a random seed on each server. CDCD_STATEMENTS sets another count, and CDCD_SHORTEN the number of
// failures to minimize.
package ddlfuzz
