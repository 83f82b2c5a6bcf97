package binlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"

	"cdcd/binlog/internal/fields"
	"cdcd/internal/problem"
)

// formatDescription is a decoded FORMAT_DESCRIPTION event, which defines the layout of the
// events that follow.
type formatDescription struct {
	serverVersion string
	// created is the server's start time, or 0. The server sets it only in the first binlog
	// file after startup, and only if the dump reads that file from the beginning.
	created    uint32
	checksum   int // bytes of checksum after every event, 0 or 4
	postHeader []byte
}

// parseFormat decodes a FORMAT_DESCRIPTION body. Since MySQL 5.6.1 and MariaDB 5.3, the event
// ends with an algorithm byte and four checksum bytes, even if checksums are off.
func parseFormat(body []byte) (*formatDescription, error) {
	f := fields.Reader{Data: body}
	if v := f.U16(); f.Err == nil && v != 4 {
		return nil, problem.Errorf("binlog.undecodable", "binlog format version %d is not supported, only 4 (MySQL 5.0 and later)", v)
	}
	version := f.Bytes(50)
	created := f.U32()
	if n := f.U8(); f.Err == nil && n != headerSize {
		return nil, problem.Errorf("binlog.undecodable", "binlog header length %d is not supported, only %d", n, headerSize)
	}
	rest := f.Rest()
	if f.Err != nil || len(rest) < 5+int(typeTableMap) {
		return nil, fmt.Errorf("format description: %w", fields.ErrTruncated)
	}
	d := &formatDescription{serverVersion: parseCString(version), created: created, postHeader: rest[:len(rest)-5]}
	switch alg := rest[len(rest)-5]; alg {
	case 0, 255:
	case 1:
		d.checksum = checksumSize
	default:
		return nil, fmt.Errorf("unknown binlog checksum algorithm %d", alg)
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

// omitsAnonymousGTIDs reports whether a transaction without a GTID begins with a QUERY event, as
// before MySQL 5.7. d may be nil.
func (d *formatDescription) omitsAnonymousGTIDs() bool {
	return d != nil && (strings.HasPrefix(d.serverVersion, "5.6.") || strings.HasPrefix(d.serverVersion, "5.5."))
}

const checksumSize = 4

// verifyChecksum verifies a raw event and returns the offset at which its body ends. The body
// excludes the checksum, except in a FORMAT_DESCRIPTION event.
//
// The receiver is nil until the first FORMAT_DESCRIPTION event. Only the initial ROTATE event,
// which has no checksum, may precede it.
func (d *formatDescription) verifyChecksum(h *header, raw []byte) (end int, err error) {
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
	if !h.isArtificial() && crc32.ChecksumIEEE(raw[:end]) != binary.LittleEndian.Uint32(raw[end:]) {
		return 0, errChecksum
	}
	return end, nil
}

var (
	errNoFormat = problem.New("binlog.undecodable", "the binlog stream does not begin with a format description event")
	errChecksum = problem.New("binlog.undecodable", "corrupt event: checksum mismatch")
)

// parseCString returns b up to its first zero byte.
func parseCString(b []byte) string {
	b, _, _ = bytes.Cut(b, []byte{0})
	return string(b)
}
