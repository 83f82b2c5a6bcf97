package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/problem"
)

var (
	// ErrDamaged means that a segment was modified, truncated or renamed.
	ErrDamaged = problem.New("archive.damaged", "the segment is damaged")
	// ErrUnknownKey means that a segment's key is not configured.
	ErrUnknownKey = problem.New("archive.unknown-key", "unknown archive key")
	// ErrVersion means that a newer release wrote a segment.
	ErrVersion = problem.New("archive.version", "unsupported segment version")
	// ErrUnavailable wraps a failure of the store. A retry may succeed.
	ErrUnavailable = problem.Kind{Code: "archive.unavailable", Retry: problem.Always, Class: problem.Source, Link: problem.ArchiveLink}.
			New("the archive store is unavailable")
)

func damageError(reason string) error { return fmt.Errorf("%w: %s", ErrDamaged, reason) }

// annotateSegment adds the segment's name to err, which may be nil.
func annotateSegment(name Name, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("archive segment %s: %w", name, err)
}

// Segment decodes the events of one segment. It holds the compressed content and no connection,
// so the caller may pause for any time.
type Segment struct {
	header  Header
	decoder blockDecoder
	events  uint64 // the number returned so far
	err     error
}

// ReadHeader downloads and authenticates only the header of a segment.
func (a *Archive) ReadHeader(ctx context.Context, name Name) (Header, error) {
	var s Segment
	if err := a.download(ctx, name, &s, false); err != nil {
		return Header{}, annotateSegment(name, err)
	}
	return s.header, nil
}

// existenceChecker is a store in which an abandoned download is costly.
type existenceChecker interface {
	Exists(ctx context.Context, key string) (bool, error)
}

// CheckExists returns an error that matches fs.ErrNotExist if a segment is missing. It may return
// the other errors of [Archive.ReadHeader].
func (a *Archive) CheckExists(ctx context.Context, name Name) error {
	if store, ok := a.store.(existenceChecker); ok {
		if exists, err := store.Exists(ctx, a.cfg.Prefix+name.String()); err != nil {
			return annotateSegment(name, fmt.Errorf("%w: %w", ErrUnavailable, err))
		} else if exists {
			return nil
		}
	}
	_, err := a.ReadHeader(ctx, name)
	return err
}

// OpenSegment downloads and authenticates a whole segment. The error matches fs.ErrNotExist if
// the segment is missing.
func (a *Archive) OpenSegment(ctx context.Context, name Name) (*Segment, error) {
	var s Segment
	if err := a.download(ctx, name, &s, true); err != nil {
		return nil, annotateSegment(name, err)
	}
	return &s, nil
}

func (a *Archive) download(ctx context.Context, name Name, s *Segment, withBody bool) (err error) {
	w := startWatchdog(ctx, downloadStall)
	defer w.stop(&err)
	defer func() { err = objectstore.NameHungFile(a.store, err) }()
	object, err := a.store.Get(w.ctx, a.cfg.Prefix+name.String())
	if errors.Is(err, fs.ErrNotExist) {
		return err
	} else if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	defer object.Close()
	r, err := newFrameReader(io.TeeReader(object, w), a.keys, name)
	if err != nil {
		return err
	}
	frame, err := r.readFrame(maxHeaderSize)
	if err != nil {
		return err
	}
	if s.header, err = parseHeader(frame); err != nil {
		return err
	}
	s.header.Name, s.header.KeyID = name, r.keyID.String()
	if withBody {
		s.decoder.frames, err = r.readBody()
	}
	return err
}

func parseHeader(frame []byte) (h Header, err error) {
	text, err := appendS2(nil, frame, maxHeaderSize)
	if err != nil || json.Unmarshal(text, &h) != nil || h.Complete > h.Events {
		return Header{}, damageError("invalid header")
	}
	return h, nil
}

// Header returns the segment's header.
func (s *Segment) Header() Header { return s.header }

// Next returns at least one event, or io.EOF after the last. The next call reuses their memory,
// except the Data of an event above 256 KiB. The caller may modify them.
func (s *Segment) Next() ([]Event, error) {
	if s.err != nil {
		return nil, s.err
	}
	if len(s.decoder.frames) == 0 && s.events == s.header.Events {
		return nil, io.EOF
	}
	events, err := s.decoder.decodeBlock()
	if s.events += uint64(len(events)); s.events > s.header.Events {
		err = damageError("it contains more events than its header declares")
	}
	if err != nil {
		s.err = annotateSegment(s.header.Name, err)
		return nil, s.err
	}
	return events, nil
}

// Close releases the segment's memory. Events that Next has returned stay valid.
func (s *Segment) Close() error {
	s.decoder, s.err = blockDecoder{}, annotateSegment(s.header.Name, fs.ErrClosed)
	return nil
}
