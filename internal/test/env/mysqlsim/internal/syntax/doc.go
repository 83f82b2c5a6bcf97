// Package syntax parses the SQL subset of the simulated server.
//
// It does not use TiDB's parser, which lacks XA, most replication statements and MariaDB's
// executable comments, and whose mistakes the simulation would share with cdcd. Syntax trees are
// immutable, so sessions may share them.
package syntax
