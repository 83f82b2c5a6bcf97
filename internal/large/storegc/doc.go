// Package storegc deletes a connector's stored large values that no retained Kafka record refers
// to.
//
// [Run] lists the objects, scans the topics that their keys name, and only then deletes. It needs
// no lock, because a connector writes only to the current day, which is never eligible. It keeps
// no state, so it may be interrupted at any time.
package storegc
