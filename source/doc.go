// Package source runs SQL on the MySQL or MariaDB server that a connector captures. Package
// binlog handles the replication connection.
//
// [Dial] logs in. [Server.Inspect] reads the server's settings, the account's privileges and
// the current binlog position. [Check] reports whether a connector can work with them.
//
//	connecting   server.go, login.go, iam.go, tls.go, pool.go
//	             session.go, initial.go   session setup
//	             errors.go                error classification
//	inspecting   info.go, grants.go, replicas.go, rds.go, check.go
//	positions    executed.go              validating a stored position
//	             locate.go                validating a position from an operator
//	snapshots    snapshot.go, stream.go   consistent reads, row by row
//
// Most tests against real servers are in package connector, which starts those servers anyway.
package source
