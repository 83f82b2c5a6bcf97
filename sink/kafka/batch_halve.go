package kafka

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	kafkago "github.com/segmentio/kafka-go"
)

// tooLarge reports whether Kafka refused a batch for its size. Nothing of it is written.
func tooLarge(err error) bool {
	return errors.Is(err, kafkago.MessageSizeTooLarge) || errors.Is(err, kafkago.RecordListTooLarge)
}

// halve puts two batches in the place of p's head, which Kafka found too large, and has
// later ones be smaller. They take its sequence numbers, so that none is missing and none
// is given twice.
func (k *Kafka) halve(p *partition) error {
	whole := p.head
	records, err := whole.unpacked()
	if err != nil {
		return err
	}
	codec := k.codec
	if p.raw {
		codec = nil
	}
	halves := whole.halves(records, &k.bufs)
	for _, b := range halves {
		b.frame(codec, k.dialect.attributes, time.Now(), &k.bufs)
		k.held += int64(cap(b.buf))
	}
	k.ledger.begin(whole.interval) // one more than there was
	p.head = nil
	p.queue = slices.Insert(p.queue, 0, halves[:]...)
	p.topic.less = max(p.topic.less, k.cfg.BatchSize-(headerSize+len(records))/2)
	k.releaseLocked(int64(cap(whole.buf)))
	k.bufs.put(whole.buf)
	return nil
}

// unpacked returns the records of a batch that was framed.
func (b *batch) unpacked() ([]byte, error) {
	codec := Compression(binary.BigEndian.Uint16(b.buf[offAttributes:]) & attrCodec)
	return decompressed(codec, b.buf[headerSize:])
}

// halves divides b, of two records or more, near the middle of its bytes.
func (b *batch) halves(records []byte, bufs *buffers) [2]*batch {
	half := func(size int) *batch {
		return &batch{
			buf: bufs.get(headerSize + size)[:headerSize], interval: b.interval, opened: b.opened, base: b.base, latest: b.latest,
			owner: b.owner, numbered: true, attempts: b.attempts, doubt: b.doubt, renewed: b.renewed,
		}
	}
	first, left := half(len(records)), records
	for first.records == 0 || first.records < b.records-1 && len(left) > len(records)/2 {
		left = first.move(left)
	}
	first.sequence = b.sequence
	second := half(len(left))
	second.sequence = nextSequence(b.sequence, first.records)
	for len(left) > 0 {
		left = second.move(left)
	}
	return [2]*batch{first, second}
}
