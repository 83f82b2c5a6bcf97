// Package topic reads the committed records of a Kafka topic for cdcd verify, and resolves their
// large values. It joins no consumer group and creates no topic.
//
// franz-go's kgo connects to the brokers, decodes batches and drops aborted records. This package
// sends the Fetch requests itself instead of polling, for two reasons. A poll decompresses a whole
// response: with zstd and JSON schemas, fetches of 1 MiB held over 300 MiB. It also hides the
// position after a batch that compaction has emptied, so a read could not detect its end.
package topic
