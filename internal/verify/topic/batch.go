package topic

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// batchDecoder decodes one batch at a time into reused buffers.
type batchDecoder struct {
	codecs  kgo.Decompressor
	bytes   byteBuffer
	records []kgo.Record
}

func newBatchDecoder() *batchDecoder {
	d := &batchDecoder{}
	d.codecs = kgo.DefaultDecompressor(&d.bytes)
	return d
}

// firstBatchSize returns the size of the first batch in b, or 0 if the batch is truncated.
func firstBatchSize(b []byte) int {
	const prefix = 12 // the first offset and the length
	if len(b) < prefix || int64(binary.BigEndian.Uint32(b[8:])) > int64(len(b)-prefix) {
		return 0
	}
	return prefix + int(binary.BigEndian.Uint32(b[8:]))
}

// decodeNext removes the first batch from a response. It returns the batch's committed records
// from the given offset, which are valid until the next call, and the offset after the batch.
func (d *batchDecoder) decodeNext(response *kmsg.FetchResponseTopicPartition, from int64) ([]*kgo.Record, int64, error) {
	one, size := *response, firstBatchSize(response.RecordBatches)
	one.RecordBatches, response.RecordBatches = one.RecordBatches[:size], one.RecordBatches[size:]
	options := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: kgo.ReadCommitted(), KeepControlRecords: true, Pools: []kgo.Pool{d}}
	decoded, next := kgo.ProcessFetchPartition(options, &one, d, nil)
	if len(decoded.Records) == 0 || !decoded.Records[0].Attrs.IsControl() {
		return decoded.Records, next, decoded.Err
	}
	// kgo keeps no state between calls, so a transaction that has ended must leave the list.
	marker := decoded.Records[0]
	response.AbortedTransactions = slices.DeleteFunc(response.AbortedTransactions, func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return t.ProducerID == marker.ProducerID && t.FirstOffset <= marker.Offset
	})
	return nil, next, decoded.Err
}

// Decompress implements kgo.Decompressor, and keeps the grown buffer for the next batch.
func (d *batchDecoder) Decompress(src []byte, codec kgo.CompressionCodecType) (_ []byte, err error) {
	d.bytes, err = d.codecs.Decompress(src, codec)
	return d.bytes, err
}

// GetRecords implements kgo.PoolRecords.
func (d *batchDecoder) GetRecords(n int) []kgo.Record {
	clear(d.records) // old records would keep their responses in memory
	d.records = slices.Grow(d.records[:0], n)[:n]
	return d.records
}

// PutRecords implements kgo.PoolRecords.
func (*batchDecoder) PutRecords([]kgo.Record) {}

// byteBuffer is a pool of one buffer.
type byteBuffer []byte

// GetDecompressBytes implements kgo.PoolDecompressBytes.
func (b *byteBuffer) GetDecompressBytes([]byte, kgo.CompressionCodecType) []byte { return *b }

// PutDecompressBytes implements kgo.PoolDecompressBytes.
func (*byteBuffer) PutDecompressBytes([]byte) {}
