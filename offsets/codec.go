package offsets

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/s2"
)

// Raft commands and raft snapshots are stored as frames:
//
//	byte 0     format version
//	byte 1     kind
//	bytes 2-5  CRC-32C of bytes 0 and 1 and the body, big-endian
//	the rest   body, JSON
//
// All nodes must interpret a frame identically, so an unknown field is an error and a new field
// needs a new version:
//   - Version 2 added the session that wrote each offset to raft snapshots.
//   - Version 3 added nodes and the assignment of connectors to them.
//   - Version 4 is version 3 with an s2-compressed body. During a database snapshot, each
//     offset may list thousands of remaining tables, and the raft log retains a thousand
//     offsets.
//
// A frame that needs a storage format [Level] above 1 has version level+3 and a compressed
// body, so a release that does not support the level reports an unknown version.
const (
	frameVersion    = 3
	frameCompressed = 4
	frameLevelBase  = 3 // from Level2 on, frame version = frameLevelBase + Level
	frameNewest     = frameLevelBase + byte(Newest)
	frameHeader     = 6
)

const (
	compressThreshold = 16 << 10 // minimum body size at which compression is tried
	maxBody           = 1 << 30  // maximum decompressed body size
)

// kind identifies what an encoded frame contains: a raft snapshot or one type of command. The
// values are stored on disk, so they must never be reused.
type kind byte

const (
	kindSnapshot kind = iota
	kindPutConnector
	kindDeleteConnector
	kindSession
	kindMirror
	kindPutTables
	kindTruncate
	kindReset
	kindSetTarget
	kindPlace
	kindSetLive
	kindDrain
	kindRemoveNode
	kindSetLevel
	kindConfigure
	kindRestart
	kindNoteTopics
	kindUpdateMarks
	kindPruneTables
)

func (PutConnector) frameKind() kind    { return kindPutConnector }
func (DeleteConnector) frameKind() kind { return kindDeleteConnector }
func (Session) frameKind() kind         { return kindSession }
func (Mirror) frameKind() kind          { return kindMirror }
func (PutTables) frameKind() kind       { return kindPutTables }
func (Truncate) frameKind() kind        { return kindTruncate }
func (Reset) frameKind() kind           { return kindReset }
func (SetTarget) frameKind() kind       { return kindSetTarget }
func (Place) frameKind() kind           { return kindPlace }
func (SetLive) frameKind() kind         { return kindSetLive }
func (Drain) frameKind() kind           { return kindDrain }
func (RemoveNode) frameKind() kind      { return kindRemoveNode }
func (SetLevel) frameKind() kind        { return kindSetLevel }
func (Configure) frameKind() kind       { return kindConfigure }
func (Restart) frameKind() kind         { return kindRestart }
func (NoteTopics) frameKind() kind      { return kindNoteTopics }
func (UpdateMarks) frameKind() kind     { return kindUpdateMarks }
func (PruneTables) frameKind() kind     { return kindPruneTables }

// Encode serializes c for the raft log. It returns an [ErrInvalid] if c is invalid.
func Encode(c Command) ([]byte, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	return encodeFrame(c.frameKind(), Needs(c), c)
}

// Decode is the inverse of [Encode]. An error is an [ErrCorrupt], [ErrUnknownVersion],
// [ErrUnknownCommand] or [ErrInvalid]. The caller must not skip the log entry after an error,
// because other nodes may have applied it.
func Decode(frame []byte) (Command, error) {
	k, body, err := decodeFrame(frame)
	if err != nil {
		return nil, err
	}
	c, err := decodeBody(k, body)
	if err != nil {
		return nil, err
	}
	if err := c.validate(); err != nil {
		return nil, err
	}
	return c, nil
}

func decodeBody(k kind, body []byte) (Command, error) {
	switch k {
	case kindPutConnector:
		return unmarshal[PutConnector](body)
	case kindDeleteConnector:
		return unmarshal[DeleteConnector](body)
	case kindSession:
		return unmarshal[Session](body)
	case kindMirror:
		return unmarshal[Mirror](body)
	case kindPutTables:
		return unmarshal[PutTables](body)
	case kindTruncate:
		return unmarshal[Truncate](body)
	case kindReset:
		return unmarshal[Reset](body)
	case kindSetTarget:
		return unmarshal[SetTarget](body)
	case kindPlace:
		return unmarshal[Place](body)
	case kindSetLive:
		return unmarshal[SetLive](body)
	case kindDrain:
		return unmarshal[Drain](body)
	case kindRemoveNode:
		return unmarshal[RemoveNode](body)
	case kindSetLevel:
		return unmarshal[SetLevel](body)
	case kindConfigure:
		return unmarshal[Configure](body)
	case kindRestart:
		return unmarshal[Restart](body)
	case kindNoteTopics:
		return unmarshal[NoteTopics](body)
	case kindUpdateMarks:
		return unmarshal[UpdateMarks](body)
	case kindPruneTables:
		return unmarshal[PruneTables](body)
	case kindSnapshot:
	}
	return nil, fmt.Errorf("%w: command type %d", ErrUnknownCommand, k)
}

// encodeFrame serializes body as JSON after a header with a checksum. It chooses the format
// version so that only releases that support storage level l can decode the frame.
func encodeFrame(k kind, l Level, body any) ([]byte, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	version := byte(frameVersion)
	switch {
	case l > Level1:
		version, text = frameLevelBase+byte(l), s2.Encode(nil, text)
	// Skip compression for raft snapshots, which consist mostly of table definitions that
	// are already compressed.
	case len(text) >= compressThreshold && k != kindSnapshot:
		if packed := s2.Encode(nil, text); len(packed) < len(text)*3/4 {
			version, text = frameCompressed, packed
		}
	}
	frame := make([]byte, frameHeader, frameHeader+len(text))
	frame[0], frame[1] = version, byte(k)
	frame = append(frame, text...)
	binary.BigEndian.PutUint32(frame[2:], frameChecksum(frame))
	return frame, nil
}

func decodeFrame(frame []byte) (kind, []byte, error) {
	if len(frame) < frameHeader {
		return 0, nil, fmt.Errorf("%w: raft entry or snapshot of length %d is shorter than its header", ErrCorrupt, len(frame))
	}
	if binary.BigEndian.Uint32(frame[2:]) != frameChecksum(frame) {
		return 0, nil, fmt.Errorf("%w: wrong checksum", ErrCorrupt)
	}
	k, body := kind(frame[1]), frame[frameHeader:]
	switch version := frame[0]; {
	case version == 0 || version > frameNewest:
		return 0, nil, fmt.Errorf("%w: format version %d, newest supported is %d", ErrUnknownVersion, version, frameNewest)
	case version >= frameCompressed:
		size, err := s2.DecodedLen(body)
		if err == nil && size > maxBody {
			err = fmt.Errorf("decompressed size of %d bytes exceeds the limit of %d bytes", size, maxBody)
		}
		if err == nil {
			body, err = s2.Decode(nil, body)
		}
		if err != nil {
			return 0, nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
	return k, body, nil
}

func frameChecksum(frame []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	return crc32.Update(crc32.Checksum(frame[:2], table), table, frame[frameHeader:])
}

func unmarshal[T any](body []byte) (T, error) {
	var v T
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(&v); err != nil {
		return v, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return v, fmt.Errorf("%w: unexpected data after the JSON value", ErrCorrupt)
	}
	return v, nil
}
