// Package large publishes values that exceed their topic's size limit. It wraps a session's
// sink, and replaces such a record with a reference to an object, or with parts.
//
// The replacement happens inside one Append call. The pipeline has numbered the record by then,
// and cannot commit or split a transaction between two parts.
//
// A record that fits after compression is unchanged, unless it exceeds the threshold or 64 MiB
// uncompressed. If the topic's compression.type is not "producer", 0.4% of the limit stays free; if
// it is another codec, the uncompressed size counts, as it does in Pulsar. The key and headers must
// leave about 900 bytes, and with chunks half of the limit.
//
// A failed upload aborts the Kafka transaction. Uploads use the transaction's time only once its
// records exceed half of the producer's buffer. Even in a split transaction, each row, or 64 KiB of
// smaller rows, must take less than half of the timeout. The fourth consecutive timeout while Kafka
// is available stops the connector.
package large
