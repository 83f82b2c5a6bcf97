package kafka

import (
	"encoding/binary"
	"errors"
	"slices"

	kafkago "github.com/segmentio/kafka-go"
)

// tooLarge reports whether Kafka rejected a batch because of its size. None of its records were
// written.
func tooLarge(err error) bool {
	return errors.Is(err, kafkago.MessageSizeTooLarge) || errors.Is(err, kafkago.RecordListTooLarge)
}

// needsSplit reports whether Kafka rejected p's oldest batch as too large, and it has several
// records.
func (p *partition) needsSplit() bool { return tooLarge(p.outcome) && p.window[0].records > 1 }

// halveOldest splits p's oldest batch, which Kafka rejected as too large, into two batches, and
// reduces the size of later batches. The halves keep the original sequence numbers, so the
// broker sees no gap or duplicate.
func (k *Kafka) halveOldest(p *partition) error {
	whole := p.window[0]
	records, err := whole.uncompressedRecords()
	if err != nil {
		return err
	}
	halves := whole.splitInHalf(records, &k.bufs)
	for _, b := range halves {
		b.frame(k.codecOf(p), k.wire.attributes, &k.bufs)
		k.updateFootprint(footprint{}, b.footprint())
	}
	k.ledger.addBatch(whole.interval) // the commit must wait for one more batch
	p.window = slices.Replace(p.window, 0, 1, halves[:]...)
	p.resetTimestamps()
	p.topic.uncompressedLimit = min(k.uncompressedLimit(p.topic), whole.uncompressedSize()/2)
	k.updateFootprint(whole.footprint(), footprint{})
	k.bufs.put(whole.buf)
	return nil
}

// uncompressedRecords returns b's encoded records, decompressed and without the batch header.
// b.frame must have been called.
func (b *batch) uncompressedRecords() ([]byte, error) {
	codec := Compression(binary.BigEndian.Uint16(b.buf[offAttributes:]) & attrCodec)
	return new(decompressor).decompress(codec, b.buf[headerSize:])
}

// firstRecord returns the key and value of b's first record, or nil if b is too large to
// decompress.
func (b *batch) firstRecord() (key, value []byte) {
	rest, err := b.uncompressedRecords()
	if err != nil {
		return nil, nil
	}
	for range 4 { // length, attributes (0), timestamp delta, offset delta
		_, n := binary.Varint(rest)
		rest = rest[n:]
	}
	readBytes := func() []byte {
		size, n := binary.Varint(rest)
		field := rest[n:][:max(size, 0)]
		rest = rest[n+len(field):]
		return field
	}
	key = readBytes()
	return key, readBytes()
}

// splitInHalf splits b into two batches of about equal size in bytes. b must contain at least
// two records.
func (b *batch) splitInHalf(records []byte, bufs *buffers) [2]*batch {
	half := func(size int) *batch {
		return &batch{
			buf: bufs.get(headerSize + size)[:headerSize], interval: b.interval, opened: b.opened, base: b.base, latest: b.latest,
			owner: b.owner, minOffset: b.minOffset, attempts: b.attempts, maybeWritten: b.maybeWritten, renewed: b.renewed,
		}
	}
	first, left := half(len(records)), records
	for first.records == 0 || (first.records < b.records-1 && len(left) > len(records)/2) {
		left = first.moveRecord(left)
	}
	first.sequence = b.sequence
	second := half(len(left))
	second.sequence = nextSequence(b.sequence, first.records)
	for len(left) > 0 {
		left = second.moveRecord(left)
	}
	return [2]*batch{first, second}
}
