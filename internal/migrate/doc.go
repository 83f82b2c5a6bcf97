// Package migrate moves a connector between Kafka Connect and cdcd. Both directions take the same
// steps, from a source to a target:
//
//  1. Configure the stopped target with a loading configuration, in which it reads the table
//     definitions and publishes no changes.
//  2. Stop the source, and set the target's offset to the source's final offset.
//  3. Run the target until it has stored the definitions, and stop it again.
//  4. Search the binlog after the offset. If it contains no DDL, the definitions are valid there.
//  5. Apply the final configuration, resume the target, and wait until it has caught up.
//
// Debezium's defaults and records differ between releases. The plan carries each difference in
// releaseChanges over, reports it, or refuses the move.
//
// Without Kafka Connect's REST API, an [Export] and the worker's topics describe the source. Step 2
// then requires that the user has stopped it. The evidence is the status topic, the absence of
// Debezium's binlog connection, and an offset that does not change. The last two miss a Debezium
// that is waiting to reconnect, or that idles on another server behind the same address.
//
// A failure restores the source, unless the last resume request may have been sent.
//
// The package keeps no journal. A rerun derives its progress from the states, configurations and
// offsets of both sides. A lock on the database server excludes concurrent moves.
package migrate
