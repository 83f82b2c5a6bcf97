// Package monitor detects conditions of a database server that withhold or lose changes while
// the binlog stream looks healthy.
//
//	monitor.go      the periodic checks of one connector, and their log messages
//	round.go        the connection and queries that connectors with the same login share
//	replication.go  the state of each replication channel
//	group.go        the state of a member of Group Replication or Galera
//	filters.go      replication filters that exclude captured tables
//	retention.go    the time until the server may purge a needed binlog file
//	metrics.go      the results as Prometheus metrics
//
// A [Monitor] needs only a connector's configuration and stored position, so it also works
// while the connector is paused or has failed. It never stops or moves the connector.
//
// # Schedule
//
// The connector's node runs the checks, or the leader if the connector is paused or stopped.
// Snapshot-only connectors have none. At most eight checks use one server at a time, and a check
// fails after waiting 30 seconds for its turn. A rejected login is retried with backoff of up to
// an hour, or when the connector changes or restarts.
//
// # Results
//
// A running connector is not ready if:
//   - a replication thread is not running;
//   - a channel lags more than a minute beyond its configured delay;
//   - a group member has left, is joining or is in a minority (a Galera donor is healthy);
//   - every channel filters out a captured table, unless there is no include list and other
//     tables are replicated.
//
// Other conditions are warnings. Each is logged when it starts, hourly, and when it ends.
// Replication errors are reported by code, because their text may contain row values.
package monitor
