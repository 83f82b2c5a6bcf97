package binlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"cdcd/binlog/internal/fields"
)

// formatDescription is what the reader keeps of a FORMAT_DESCRIPTION event:
// the shape of all events that follow.
type formatDescription struct {
	serverVersion string
	created       uint32 // when the server started, in its first file since; 0 in others, and when read from within
	checksum      int    // bytes of checksum after every event, 0 or 4
	postHeader    []byte
}

// parseFormat decodes a FORMAT_DESCRIPTION body. The event itself always ends
// in the algorithm byte and four bytes of checksum, whatever the algorithm, in
// servers that know checksums (MySQL 5.6.1, MariaDB 5.3).
func parseFormat(body []byte) (*formatDescription, error) {
	f := fields.Reader{Data: body}
	if v := f.U16(); f.Err == nil && v != 4 {
		return nil, fmt.Errorf("binlog format version %d is not supported, only 4 (MySQL 5.0 and later)", v)
	}
	version := f.Bytes(50)
	created := f.U32()
	if n := f.U8(); f.Err == nil && n != headerSize {
		return nil, fmt.Errorf("binlog header length %d is not supported, only %d", n, headerSize)
	}
	rest := f.Rest()
	if f.Err != nil || len(rest) < 5+int(typeTableMap) {
		return nil, fmt.Errorf("format description: %w", fields.ErrTruncated)
	}
	d := &formatDescription{serverVersion: cstring(version), created: created, postHeader: rest[:len(rest)-5]}
	switch alg := rest[len(rest)-5]; alg {
	case 0, 255:
	case 1:
		d.checksum = checksumSize
	default:
		return nil, fmt.Errorf("binlog checksum algorithm %d is not known", alg)
	}
	return d, nil
}

// postHeaderLen returns the length of the post-header of events of type t.
func (d *formatDescription) postHeaderLen(t eventType) int {
	if i := int(t) - 1; i >= 0 && i < len(d.postHeader) {
		return int(d.postHeader[i])
	}
	return 0
}

const checksumSize = 4

// verify returns where the body of a raw event ends: before its checksum, which it compares.
// A format description keeps its own. Before the format is known there is but the rotate event
// that says what file follows, and it has none. d may be nil.
func (d *formatDescription) verify(h *header, raw []byte) (end int, err error) {
	switch {
	case h.Type == typeFormatDescription, d == nil && h.Type == typeRotate:
		return len(raw), nil
	case d == nil:
		return 0, errNoFormat
	case d.checksum == 0:
		return len(raw), nil
	}
	if end = len(raw) - checksumSize; end < headerSize {
		return 0, fields.ErrTruncated
	}
	if !h.artificial() && crc32.ChecksumIEEE(raw[:end]) != binary.LittleEndian.Uint32(raw[end:]) {
		return 0, errChecksum
	}
	return end, nil
}

var (
	errNoFormat = errors.New("the stream does not begin with a format description")
	errChecksum = errors.New("event is damaged: its checksum does not match")
)

// cstring returns b up to its first zero byte.
func cstring(b []byte) string {
	b, _, _ = bytes.Cut(b, []byte{0})
	return string(b)
}
