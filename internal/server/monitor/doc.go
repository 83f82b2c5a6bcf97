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
package monitor
