// Package rewind finds the binlog position for a time, and proves the table definitions at that
// position. It stores nothing.
//
// Commit times do not increase in binlog order, so the search reads every retained file. The
// same pass collects the DDL statements, the captured tables that have rows between them, and the
// XA branches. If the server's files do not suffice, a second pass starts at the oldest position
// of the binlog archive that has no gap after it.
//
// The schema history contains no positions. The proof therefore starts from definitions whose
// position is known: those of the connector's state, or else the server's current ones.
//
//  1. Statements between the new position and the known one are undone, newest first. A statement
//     is undone by removing entries from the end of the history, if applying it to the remaining
//     history reproduces exactly those entries.
//  2. Once that fails, each table that a remaining statement changes becomes unknown.
//  3. Unread statements before the new position are applied.
//  4. The statements after the new position are simulated. Every captured table must be known
//     whenever it has rows.
//
// A reset to a later position needs only step 3. If no proof succeeds for a position, the connector
// loads the current definitions, except those that [ForgetChanged] rules out.
//
// The result is appended to the history as a renumbered copy. Truncating the history would reuse
// version numbers, which the state topic cannot overwrite.
package rewind
