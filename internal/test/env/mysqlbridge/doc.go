// Package mysqlbridge presents real MySQL and MariaDB servers inside a testing/synctest bubble. It
// has the methods of package mysqlsim, so that a test can compare the outcomes on both.
//
// A goroutine that is blocked in real I/O stops the virtual clock. The bridge is a proxy that uses
// this: it forwards one command at a time, and then waits in real time until the servers have
// settled. At that point, each statement has finished or waits for a lock, each replica has applied
// what it can, and each dump has reached the end of the binlog. Nothing changes until the next
// command, so the bridge blocks durably and virtual time passes.
//
// These follow the virtual clock, which must be before 2038:
//
//   - NOW(), the times of events and commits, and the creation times of binlog files;
//   - heartbeats and the reported replication lag;
//   - the session's lock_wait_timeout and innodb_lock_wait_timeout;
//   - SLEEP, WAIT_FOR_EXECUTED_GTID_SET and MASTER_GTID_WAIT, if the call is the whole SELECT.
//
// A bridged server differs from a real one in these ways:
//
//   - It offers no TLS, compression or prepared statements, and a packet must be below 16 MiB.
//   - Responses are buffered without a limit, so a slow client keeps no binlog file from a purge.
//   - A disconnect ends a waiting statement immediately, and idle connections never time out.
//   - The commit time of a statement that has waited for a lock is its start time.
package mysqlbridge
