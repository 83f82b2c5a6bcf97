// Package storegc deletes a connector's stored large values that no retained Kafka record refers
// to.
//
// [Run] lists the objects, scans the topics that their keys name, and only then deletes. It needs
// no lock, because a connector writes only to the current day, which is never eligible. It keeps
// no state, so it may be interrupted at any time.
//
// An object is eligible if its key is <connector>/<topic>/<day>/<sha256>, and both the end of that
// UTC day and its modification time precede the grace period. Unfinished uploads in a directory
// expire likewise. References in open and aborted transactions count, and a malformed one prevents
// all deletions. A consumer that reads a record just before Kafka removes it can find the object
// deleted, and must restart.
//
// Before Kafka 4.0, compaction can remove a partition's last batch (KAFKA-17076). The scan then
// fails until the partition receives another record.
package storegc
