// Package migratetest runs cdcd migrate between the real binary and the real Debezium. HTTP
// proxies in front of both sides inject faults, and check that only one side runs at a time.
package migratetest
