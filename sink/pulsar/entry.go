package pulsar

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"google.golang.org/protobuf/encoding/protowire"

	"cdcd/sink/format"
)

// entryID locates an entry in a partition.
type entryID struct{ ledger, entry int64 }

func parseEntryID(m protoMessage) entryID { return entryID{m.long(idLedger), m.long(idEntry)} }

func (e entryID) String() string { return fmt.Sprintf("%d:%d", e.ledger, e.entry) }

func (e entryID) before(other entryID) bool {
	return e.ledger < other.ledger || (e.ledger == other.ledger && e.entry < other.entry)
}

// entry is the unit that a broker stores: a message, a chunk or a batch. The metadata of a batch
// repeats the properties of its first message.
type entry struct {
	id       entryID
	metadata protoMessage
	payload  []byte
}

func parseEntry(id entryID, data []byte) (*entry, error) {
	const checksumMagic, checksumEnd = 0x0e01, 6
	if len(data) >= checksumEnd && binary.BigEndian.Uint16(data) == checksumMagic {
		data = data[checksumEnd:]
	}
	metadata, payload, ok := cutMetadata(data)
	if !ok {
		return nil, fmt.Errorf("entry %s is truncated", id)
	}
	return &entry{id, metadata, payload}, nil
}

// cutMetadata splits off a message that is preceded by its size.
func cutMetadata(data []byte) (metadata protoMessage, rest []byte, ok bool) {
	if len(data) < 4 || binary.BigEndian.Uint32(data) > uint32(len(data)-4) {
		return nil, nil, false
	}
	end := 4 + binary.BigEndian.Uint32(data)
	return data[4:end], data[end:], true
}

func (e *entry) producer() string       { return string(e.metadata.bytes(fieldProducer)) }
func (e *entry) publishTime() time.Time { return time.UnixMilli(e.metadata.long(fieldPublishTime)) }

// findMessageID returns the message id in a repeated field of properties, or "".
func findMessageID(m protoMessage, properties protowire.Number) string {
	for {
		_, _, size := protowire.ConsumeField(m)
		if size < 0 {
			return ""
		}
		if pair := m[:size].bytes(properties); string(pair.bytes(pairKey)) == format.MessageIDHeader {
			return string(pair.bytes(pairValue))
		}
		m = m[size:]
	}
}

// entryDecoder lists the complete messages in consecutive entries.
type entryDecoder struct {
	maxBatchBytes int
	nextChunk     int32
	buffer        []byte
	zstd          *zstd.Decoder
}

func (d *entryDecoder) decode(e *entry, visit func(key, id string)) error {
	if chunks := e.metadata.number(fieldChunks); chunks > 1 {
		if i := e.metadata.number(fieldChunkIndex); i == 0 || i == d.nextChunk {
			d.nextChunk = i + 1
		} else {
			d.nextChunk = 0
		}
		if d.nextChunk != chunks {
			return nil
		}
	}
	if e.metadata.number(fieldBatchSize) <= 1 {
		visit(string(e.metadata.bytes(fieldKey)), findMessageID(e.metadata, fieldProperties))
		return nil
	}
	return d.decodeValues(e, func(m protoMessage, _ []byte) error {
		visit(string(m.bytes(singleKey)), findMessageID(m, singleProperties))
		return nil
	})
}

// decodeValues calls visit for each message of an entry. The metadata is nil unless it is in a batch.
func (d *entryDecoder) decodeValues(e *entry, visit func(metadata protoMessage, value []byte) error) error {
	if e.metadata.number(fieldChunks) > 1 {
		return fmt.Errorf("entry %s is a chunk of a large message, which cdcd cannot read back", e.id)
	}
	data, err := d.decompress(e)
	if err != nil {
		return fmt.Errorf("cannot decompress entry %s: %w", e.id, err)
	}
	count := e.metadata.number(fieldBatchSize)
	if count == 0 {
		return visit(nil, data)
	}
	for range count {
		m, rest, ok := cutMetadata(data)
		size := uint32(m.number(singlePayloadSize))
		if !ok || size > uint32(len(rest)) {
			return fmt.Errorf("the batch in entry %s is truncated", e.id)
		}
		if err := visit(m, rest[:size]); err != nil {
			return err
		}
		data = rest[size:]
	}
	return nil
}

// decompress returns a batch's content, which is valid until the next call.
func (d *entryDecoder) decompress(e *entry) (data []byte, err error) {
	size := int(e.metadata.number(fieldUncompressedSize))
	if size <= 0 || size > d.maxBatchBytes {
		return nil, fmt.Errorf("its size of %d bytes is not between 1 and maxMessageSize", size)
	}
	if size > len(d.buffer) {
		d.buffer = make([]byte, size)
	}
	data = d.buffer[:size]
	switch codec := pulsar.CompressionType(e.metadata.number(fieldCompression)); codec {
	case pulsar.NoCompression:
		return e.payload, nil
	case pulsar.LZ4:
		size, err = lz4.UncompressBlock(e.payload, data)
		return data[:size], err
	case pulsar.ZLib:
		r, err := zlib.NewReader(bytes.NewReader(e.payload))
		if err == nil {
			_, err = io.ReadFull(r, data)
		}
		return data, err
	case pulsar.ZSTD:
		if d.zstd == nil {
			if d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
				return nil, err
			}
		}
		return d.zstd.DecodeAll(e.payload, data[:0])
	case pulsar.SNAPPY:
		if n, _ := snappy.DecodedLen(e.payload); n != size {
			return nil, snappy.ErrCorrupt
		}
		return snappy.Decode(data, e.payload)
	default:
		return nil, fmt.Errorf("unknown compression type %d", codec)
	}
}
