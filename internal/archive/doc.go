// Package archive stores a connector's binlog events in an object store, and finds them again by
// position. Package binlog produces and interprets the events. docs/internals/archive.md describes
// the format.
package archive
