package kafka

import (
	"encoding/binary"
	"time"

	"github.com/segmentio/kafka-go/protocol"
)

// wireFormat holds the settings for encoding Produce requests and batches.
type wireFormat struct {
	version    int16
	id         string // transactional id, "" for none
	attributes uint16 // attribute bits set on every batch
}

// plainFormat is used without transactions. Produce v7 allows zstd (KIP-110) and is supported
// since Kafka 2.1.
var plainFormat = wireFormat{version: 7}

// isFlexible reports whether the request has compact lengths and tags (KIP-482).
func (d wireFormat) isFlexible() bool { return d.version >= 9 }

// produceParts encodes Produce requests without copying the batches. It reuses its memory, so a
// request is valid only until the next call to encode.
type produceParts struct {
	head  []byte // the request without its batches
	cuts  []int  // byte offsets in the head field where batches belong
	parts [][]byte
}

// encode returns a length-prefixed Produce request with the oldest batch of each partition in
// ps, which must be sorted by topic.
func (e *produceParts) encode(d wireFormat, clientID string, correlation int32, timeout time.Duration, ps []*partition) [][]byte {
	e.cuts = e.cuts[:0]
	e.head = d.appendHeader(e.head[:0], clientID, correlation, timeout)
	e.head = d.appendCount(e.head, countTopics(ps))
	size := 0
	for i, p := range ps {
		if i == 0 || ps[i-1].topic != p.topic {
			e.head = d.appendString(e.head, p.topic.name)
			e.head = d.appendCount(e.head, countSameTopic(ps[i:]))
		}
		e.head = binary.BigEndian.AppendUint32(e.head, uint32(p.index))
		e.head = d.appendCount(e.head, len(p.head.buf))
		e.cuts = append(e.cuts, len(e.head))
		size += len(p.head.buf)
		e.head = d.appendTags(e.head)
		if i+1 == len(ps) || ps[i+1].topic != p.topic {
			e.head = d.appendTags(e.head)
		}
	}
	e.head = d.appendTags(e.head)
	binary.BigEndian.PutUint32(e.head, uint32(len(e.head)-4+size))
	return e.interleaveBatches(ps)
}

// interleaveBatches returns the complete request as a list of slices, alternating between
// request fields from e.head and record batches.
func (e *produceParts) interleaveBatches(ps []*partition) [][]byte {
	e.parts = e.parts[:0]
	from := 0
	for i, to := range e.cuts {
		e.parts = append(e.parts, e.head[from:to], ps[i].head.buf)
		from = to
	}
	return append(e.parts, e.head[from:])
}

// appendHeader appends the request header and the fields before the topic list, with acks=all.
func (d wireFormat) appendHeader(b []byte, clientID string, correlation int32, timeout time.Duration) []byte {
	b = append(b, 0, 0, 0, 0)
	b = binary.BigEndian.AppendUint16(b, uint16(protocol.Produce))
	b = binary.BigEndian.AppendUint16(b, uint16(d.version))
	b = binary.BigEndian.AppendUint32(b, uint32(correlation))
	b = binary.BigEndian.AppendUint16(b, uint16(len(clientID))) // not a compact string, even in flexible versions
	b = append(b, clientID...)
	b = d.appendTags(b)
	switch {
	case d.id != "":
		b = d.appendString(b, d.id)
	case d.isFlexible():
		b = append(b, 0)
	default:
		b = append(b, 0xff, 0xff)
	}
	b = append(b, 0xff, 0xff) // acks: -1
	return binary.BigEndian.AppendUint32(b, uint32(timeout.Milliseconds()))
}

func (d wireFormat) appendString(b []byte, s string) []byte {
	if d.isFlexible() {
		b = binary.AppendUvarint(b, uint64(len(s))+1)
	} else {
		b = binary.BigEndian.AppendUint16(b, uint16(len(s)))
	}
	return append(b, s...)
}

// appendCount appends the length of an array or byte string.
func (d wireFormat) appendCount(b []byte, n int) []byte {
	if d.isFlexible() {
		return binary.AppendUvarint(b, uint64(n)+1)
	}
	return binary.BigEndian.AppendUint32(b, uint32(n))
}

// appendTags appends an empty tagged-field section if the version has one.
func (d wireFormat) appendTags(b []byte) []byte {
	if d.isFlexible() {
		return append(b, 0)
	}
	return b
}

func countTopics(ps []*partition) int {
	n := 0
	for i := range ps {
		if i == 0 || ps[i-1].topic != ps[i].topic {
			n++
		}
	}
	return n
}

// countSameTopic returns the number of leading partitions in ps that share a topic.
func countSameTopic(ps []*partition) int {
	n := 1
	for n < len(ps) && ps[n].topic == ps[0].topic {
		n++
	}
	return n
}
