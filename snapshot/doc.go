// Package snapshot reads the existing rows of tables, either completely from a consistent view
// ([Reader]) or chunk by chunk while streaming continues ([ChunkReader]).
//
// Rows are read with SELECT statements over the text protocol. The raw row packets are
// concatenated in a buffer and decoded only when their [event.Rows] are encoded. Decoding
// yields the same values as package binlog, so encoders need not know a row's origin. If a
// column's text form loses information, an expression is selected instead, so each decoder
// provides its own SELECT list. Sessions must be configured with [Settings].
//
//	session.go        the connection interface
//	reader.go         the configuration and the item source
//	scheduler.go      tables, their parts (key ranges), and their assignment to workers
//	worker.go         reading parts, query by query
//	read_ahead.go     the limit on rows that are not yet durable
//	throttle.go       the limits on rows and bytes per second
//	buffers.go        the pool of row buffers
//	errors.go         server errors without row values
//	order.go          item order, snapshot markers and progress
//	notices.go        notifications
//	status.go         progress statistics
//	increment.go      chunks of an incremental snapshot
//	scan.go           the same queries, streamed in batches
//	virtual.go        reading virtual columns with the server's time_zone and sql_mode
//	key_set.go        selecting rows by key values
//	window.go         keys that changed while a view was opened or a chunk was read
//	dropped.go        the effect of a change that the stream may drop
//	held.go           filtering streamed changes that a view already contains
//	key*.go           keys as SQL literals, and their order
//	split.go          splitting a table by key; midpoint*.go estimates the split points
//	locate.go         finding the part that contains a key
//	text.go           the decoder of a table version, and its SELECT list
//	text_rows.go      a buffer of packets as an event.RowReader
//	text_column.go    choosing the decoder for a column type
//	text_number.go …  the decoders, one file for each family of types
package snapshot
