// Package position decides whether a reader can continue from a binlog position. It performs no I/O.
//
// [Continue] compares a reader's [Need] with the [Facts] from binlog.Inspect, and with the
// archive. The caller maps the [Verdict] to its own policy: for example, the archiver continues on
// a server for which the connector must wait.
//
// A MariaDB GTID also stands for earlier ones, and the type determines for which. In a [Set], they
// are those of its domain and server. In a [Point], they are those of its whole domain. Thus the
// point 0-2-150 covers 0-1-100, but the set 0-2-150 does not contain it.
package position
