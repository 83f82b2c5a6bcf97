package binlog

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/klauspost/compress/zstd"

	"cdcd/binlog/internal/fields"
	"cdcd/internal/base/largebuf"
)

// payloadStream reads the events inside a TRANSACTION_PAYLOAD event one at a time, because the
// decompressed transaction may not fit in memory.
type payloadStream struct {
	z     *zstd.Decoder
	in    io.Reader
	start uint64 // binlog offset reported for every event in the payload
	max   uint64 // maximum accepted event size
}

// Field types and compression algorithms of the TRANSACTION_PAYLOAD header. Each field consists
// of three length-encoded integers: type, length and value. Source: MySQL codecs/binary.h,
// Transaction_payload.
const (
	payloadEnd         = 0
	payloadSize        = 1
	payloadCompression = 2
	payloadInflated    = 3

	compressionZstd = 0
	compressionNone = 255
)

// maxInnerEvent is the size of the largest possible event, which is the upper limit of
// max_allowed_packet. maxWindow is the window size at zstd's highest compression level, 22. The
// decoder allocates only the window size that the data declares.
const (
	maxInnerEvent = 1 << 30
	maxWindow     = 128 << 20
)

func (r *reader) onPayload(_ *header, start uint64, body []byte) error {
	algorithm, data, err := parsePayload(body)
	if err != nil {
		return err
	}
	p := &payloadStream{start: start, max: maxInnerEvent, in: bytes.NewReader(data)}
	switch algorithm {
	case compressionNone:
	case compressionZstd:
		p.z, err = zstd.NewReader(p.in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return errors.New("cannot create a zstd decoder for a compressed transaction")
		}
		p.in = p.z
	default:
		return fmt.Errorf("compressed transaction: unknown compression algorithm %d; cdcd supports only zstd, so upgrade cdcd or report a bug", algorithm)
	}
	r.payload = p
	return nil
}

func parsePayload(body []byte) (algorithm uint64, data []byte, err error) {
	f := fields.Reader{Data: body}
	size := uint64(math.MaxUint64) // stays MaxUint64 if the header has no size field
	for f.Err == nil {
		kind := f.Packed()
		if kind == payloadEnd {
			break
		}
		value := fields.Reader{Data: f.Bytes(int(min(f.Packed(), 1<<20)))}
		switch kind {
		case payloadCompression:
			algorithm = value.Packed()
		case payloadSize:
			size = value.Packed()
		}
	}
	data = f.Rest()
	if f.Err == nil && size != math.MaxUint64 && size != uint64(len(data)) {
		f.Err = fields.ErrTruncated
	}
	if f.Err != nil {
		return 0, nil, fmt.Errorf("compressed transaction: %w", f.Err)
	}
	return algorithm, data, nil
}

// stepPayload handles the next event of the payload. Inner events have no checksum and use the
// position of the payload event.
func (r *reader) stepPayload(ctx context.Context) error {
	p := r.payload
	raw, err := p.next()
	if errors.Is(err, io.EOF) {
		p.close()
		r.payload = nil
		return nil
	}
	if err != nil {
		return r.failAt(p.start, err)
	}
	h := &r.header
	if err := h.parse(raw); err != nil {
		return r.failAt(p.start, err)
	}
	if !h.Type.insidePayload() {
		return r.failAt(p.start, fmt.Errorf("compressed transaction contains an unexpected event of type %d; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog", h.Type))
	}
	if err := r.handleEvent(h, p.start, raw[headerSize:]); err != nil {
		return r.handleEventError(ctx, err, p.start, raw[headerSize:])
	}
	return nil
}

// insidePayload reports whether a payload may contain events of type t. GTID events and
// file-level events are always outside the payload.
func (t eventType) insidePayload() bool {
	return !slices.Contains([]eventType{
		typeTransactionPayload, typeFormatDescription, typeRotate, typeStop, typeHeartbeat, typeHeartbeatV2,
		typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID, typePreviousGTIDs,
	}, t)
}

func (p *payloadStream) next() ([]byte, error) {
	var head [headerSize]byte
	if _, err := io.ReadFull(p.in, head[:]); errors.Is(err, io.EOF) {
		return nil, io.EOF // the payload ends at an event boundary
	} else if err != nil {
		return nil, errDamagedPayload
	}
	size := uint64(binary.LittleEndian.Uint32(head[9:]))
	if size < headerSize || size > p.max {
		return nil, fmt.Errorf("compressed transaction contains an event with invalid size %d bytes; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog", size)
	}
	raw, err := readSized(p.in, head[:], int(size))
	if err != nil {
		return nil, errDamagedPayload
	}
	return raw, nil
}

// errDamagedPayload replaces all decoder errors, because their messages may contain row data.
var errDamagedPayload = errors.New("cannot decompress transaction: the data is truncated or corrupt; check this position with mysqlbinlog")

func (p *payloadStream) close() {
	if p.z != nil {
		p.z.Close()
	}
}

// readSized returns a whole event of the given size: the header bytes that were already read,
// followed by the rest from the reader. Above 1 MiB the buffer grows as data arrives, so a
// corrupt size cannot cause a large allocation.
func readSized(in io.Reader, head []byte, size int) ([]byte, error) {
	const trusted = 1 << 20
	raw := make([]byte, min(size, trusted))
	got := copy(raw, head)
	for {
		n, err := io.ReadFull(in, raw[got:])
		got += n
		if err != nil {
			return nil, fmt.Errorf("event of %d bytes is truncated at byte %d: %w", size, got, err)
		}
		if got == size {
			return raw, nil
		}
		more := min(len(raw), size-got)
		raw = largebuf.Grow(raw, more)[:got+more]
	}
}
