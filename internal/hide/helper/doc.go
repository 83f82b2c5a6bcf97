// Package helper recognizes the names that online schema change tools give to their copies and logs
// of a table: pt-online-schema-change, gh-ost, Spirit, LHM, OnlineSchemaChange and oak-online-alter-table.
package helper
