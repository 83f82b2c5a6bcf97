// Package exact compares topics with a binlog, record for record. It does no I/O, and shares no code with cdcd:
// go-mysql decodes the binlog, encoding/json the records, and franz-go chooses the partitions.
//
//	binlog events ─▶ ParseLog ─▶ Expect ─┐
//	                                     ├─▶ Check
//	Kafka records ─▶ DecodePartition ────┘
//
// The first column of each table is a unique BIGINT named id, with a fixed number of digits.
// The others are integers or ASCII strings.
package exact
