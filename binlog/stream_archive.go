package binlog

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"cdcd/internal/archive"
	"cdcd/internal/base/largebuf"
)

// archiveStream is the [Stream] of one chain of the archive. Like a dump, it begins with a rotate
// event and a format description. Its other events have no checksum, and their offsets are in batch
// instead of their headers.
type archiveStream struct {
	cursor   *archive.Cursor
	prelude  []archive.Event // precedes the cursor's events
	batch    []archive.Event // the events that Next returned last
	events   [][]byte
	deadline time.Time
	err      error // the error that ended the cursor
}

// newArchiveStream returns a stream that owns cursor.
func newArchiveStream(cursor *archive.Cursor) *archiveStream {
	s, h := &archiveStream{cursor: cursor}, cursor.Segment()
	const created = headerSize + 2 + 50 // see parseFormat
	if len(h.File.Format) < created+4 {
		return s
	}
	offset := uint64(len(magic))
	if h.Start.File == h.File.Name {
		offset = max(offset, h.Start.Offset)
	}
	le := binary.LittleEndian
	rotate := append(le.AppendUint64(make([]byte, headerSize), offset), h.File.Name...)
	rotate[4] = byte(typeRotate)
	le.PutUint32(rotate[9:], uint32(len(rotate)))
	le.PutUint16(rotate[17:], flagArtificial)
	format := slices.Clone(h.File.Format)
	le.PutUint32(format[created:], 0) // the server did not restart at this offset
	s.prelude = []archive.Event{{Start: offset, End: offset, Data: rotate}, {Start: offset, End: offset, Data: format}}
	return s
}

// Next returns io.EOF at the chain's last transaction boundary.
func (s *archiveStream) Next(ctx context.Context) (_ [][]byte, err error) {
	clear(s.events)
	if s.batch, s.prelude = s.prelude, nil; s.batch == nil {
		if s.batch, err = s.readBatch(ctx); err != nil {
			return nil, err
		}
	}
	s.events = s.events[:0]
	for i := range s.batch {
		e := &s.batch[i]
		s.events = append(s.events, e.Data)
		if len(e.Data) >= largebuf.Threshold {
			e.Data = nil // the caller can then release it
		}
	}
	return s.events, nil
}

func (s *archiveStream) readBatch(ctx context.Context) ([]archive.Event, error) {
	limited := ctx
	if !s.deadline.IsZero() {
		var cancel context.CancelFunc
		limited, cancel = context.WithDeadline(ctx, s.deadline)
		defer cancel()
	}
	events, err := s.cursor.Next(limited)
	if err != nil && errors.Is(err, limited.Err()) {
		return nil, ctx.Err()
	}
	s.err = err
	return events, err
}

// Verified returns true, because segments are authenticated.
func (s *archiveStream) Verified() bool { return true }

func (s *archiveStream) SetDeadline(t time.Time) { s.deadline = t }

func (s *archiveStream) Pending() bool { return true }

func (s *archiveStream) Close() error { return s.cursor.Close() }
