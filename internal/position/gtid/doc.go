// Package gtid parses, prints and compares the GTIDs and GTID sets of MySQL and MariaDB.
// [Set.Add] returns a new set, so a position can keep a set while the stream advances.
package gtid
