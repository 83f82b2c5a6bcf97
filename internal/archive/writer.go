package archive

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io/fs"
	"time"

	"cdcd/event"
	"cdcd/internal/panics"
)

const (
	defaultSegmentSize = 8 << 20
	// A reader decodes a segment from its start, so its size before compression is limited too.
	maxRawSize  = 64 << 20
	maxRawRatio = 16
)

// WriterConfig describes a new chain. Its functions may be nil. They are called one at a time, on
// another goroutine than the Writer's methods.
type WriterConfig struct {
	Number   uint64 // see ChainID
	Origin   Origin
	Previous string         // the segment that the chain continues, if any
	Start    event.Position // the boundary before the first event

	Admit  func(ctx context.Context, size int64) error // precedes each upload; an error ends the Writer
	Stored func(h Header, size int64)                  // follows each upload
}

// Writer stores one chain. It fills a segment while it uploads the previous one. After an error,
// it stores nothing more and returns that error. It is not safe for concurrent use.
type Writer struct {
	archive     *Archive
	cfg         WriterConfig
	ctx         context.Context //nolint:containedctx // an upload outlives the call that starts it
	cancel      context.CancelFunc
	segmentSize int
	file        File
	err         error

	header           Header // of the open segment
	earliest, latest int64  // its commit times
	inTransaction    bool   // events follow the last boundary
	due              time.Time
	block            blockEncoder
	segment          segmentBuilder

	uploaded chan error // nil if no upload is running
	spare    []byte     // the buffer of the last upload
}

// NewWriter starts a chain. The context applies to all uploads.
func (a *Archive) NewWriter(ctx context.Context, cfg WriterConfig) *Writer {
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails
	w := &Writer{archive: a, cfg: cfg, segmentSize: cmp.Or(a.cfg.SegmentBytes, defaultSegmentSize), file: File{Name: cfg.Start.File}}
	w.ctx, w.cancel = context.WithCancel(ctx)
	w.beginSegment(Name{Chain: ChainID{cfg.Number, binary.LittleEndian.Uint64(random[:])}}, cfg.Previous, storedPosition(cfg.Start))
	return w
}

// storedPosition returns p as a reader finds it in a header.
func storedPosition(p event.Position) event.Position {
	if p.GTIDs != nil {
		p.GTIDs = event.GTIDText(p.GTIDs.String())
	}
	p.Prepared = nil
	return p
}

func (w *Writer) beginSegment(name Name, previous string, start event.Position) {
	w.header = Header{
		Name: name, KeyID: w.archive.keys[0].id.String(), Origin: w.cfg.Origin,
		Previous: previous, Start: start, End: start, File: w.file, Continues: w.inTransaction,
	}
	w.earliest, w.latest, w.due = 0, 0, time.Time{}
}

// SetFile sets the file of the events that are appended from now on.
func (w *Writer) SetFile(f File) {
	w.file = File{Name: f.Name, Format: bytes.Clone(f.Format)}
	if w.header.Events == 0 {
		w.header.File = w.file
	}
}

// Append copies an event, and ignores the size and log_pos fields of its header. If the segment
// is full, Append first cuts it, even inside a transaction.
func (w *Writer) Append(e Event) error {
	if w.err == nil {
		w.err = w.appendEvent(e)
	}
	return w.err
}

func (w *Writer) appendEvent(e Event) error {
	if len(e.Data) < eventHeaderSize || len(e.Data) > maxEventSize {
		return fmt.Errorf("cannot archive the event at %s:%d: invalid size %d", w.file.Name, e.Start, len(e.Data))
	}
	b, large := &w.block, len(e.Data) > largeEventSize
	if large || b.size == 0 || b.size >= min(blockSize, w.segmentSize) || len(b.groups) == maxGroups {
		if err := w.beginBlock(); err != nil {
			return err
		}
	}
	w.header.Events++
	w.inTransaction = true
	tail := b.addHead(e)
	if large {
		return w.endBlock(tail)
	}
	b.addTail(tail)
	return nil
}

// beginBlock ends the open block, and cuts the segment if it is full. Cutting before an event, and
// not after one, keeps a boundary in the same segment as the event that precedes it.
func (w *Writer) beginBlock() error {
	if err := w.endBlock(w.block.tails); err != nil {
		return err
	}
	if w.segment.size() >= w.segmentSize || w.segment.rawSize >= min(maxRawSize, maxRawRatio*w.segmentSize) {
		return w.cutSegment()
	}
	return nil
}

func (w *Writer) endBlock(tails []byte) error {
	err := w.segment.begin(w.archive.keys[0], w.header.Name)
	if err == nil && w.block.size > 0 {
		err = w.segment.addBlock(&w.block, tails, w.segmentSize)
	}
	return annotateSegment(w.header.Name, err)
}

// Mark records a transaction boundary after the appended events. It copies end, whose GTID set
// must be immutable. committedMicros is 0 if no transaction has ended, as after a rotation.
func (w *Writer) Mark(end *event.Position, committedMicros int64) {
	w.header.End, w.header.Complete, w.inTransaction = *end, w.header.Events, false
	if committedMicros != 0 {
		if w.earliest == 0 || committedMicros < w.earliest {
			w.earliest = committedMicros
		}
		w.latest = max(w.latest, committedMicros)
	}
	if w.due.IsZero() && (committedMicros != 0 || w.header.Previous == "" || w.hasAdvanced()) {
		w.due = time.Now().Add(w.archive.cfg.SegmentAge)
	}
}

// hasAdvanced reports whether the open segment ends at a new position.
func (w *Writer) hasAdvanced() bool {
	start, end := w.header.Start, storedPosition(w.header.End)
	return end.GTIDs != start.GTIDs ||
		end.File != "" && (end.Server != start.Server || end.File != start.File || end.Offset > start.Offset)
}

// Due returns the time at which Flush must be called, or zero if no new boundary is buffered.
func (w *Writer) Due() time.Time { return w.due }

// Flush cuts the segment and waits until it is stored. If the chain continues another one, its
// first segment stays open until it has a new boundary, so that reconnecting stores nothing.
func (w *Writer) Flush() error {
	h := &w.header
	if w.err == nil && (!w.due.IsZero() || h.Events > 0 && (h.Name.Index > 0 || h.Previous == "")) {
		w.err = w.cutSegment()
		w.releaseBuffers()
	}
	w.err = cmp.Or(w.err, w.awaitUpload())
	return w.err
}

// Close discards the buffered events, cancels a running upload and waits for it to end.
func (w *Writer) Close() error {
	w.cancel()
	_ = w.awaitUpload() // Only Flush guarantees that events are stored.
	w.releaseBuffers()
	w.err = cmp.Or(w.err, annotateSegment(w.header.Name, fs.ErrClosed))
	return nil
}

func (w *Writer) releaseBuffers() {
	w.block, w.segment, w.spare = blockEncoder{}, segmentBuilder{}, nil
}

// cutSegment starts the upload of the open segment, once the previous one is stored.
func (w *Writer) cutSegment() error {
	if err := w.endBlock(w.block.tails); err != nil {
		return err
	}
	h := w.header
	h.End, h.Written = storedPosition(h.End), time.Now().UTC()
	if w.earliest != 0 {
		h.Earliest, h.Latest = time.UnixMicro(w.earliest).UTC(), time.UnixMicro(w.latest).UTC()
	}
	object, err := w.segment.finish(h)
	if err != nil {
		return annotateSegment(h.Name, err)
	}
	if err := w.awaitUpload(); err != nil {
		return err
	}
	uploaded := make(chan error, 1)
	go func() { uploaded <- w.upload(h, object) }()
	w.uploaded = uploaded
	w.segment, w.spare = segmentBuilder{buffer: w.spare[:0]}, w.segment.buffer
	w.beginSegment(Name{h.Name.Chain, h.Name.Index + 1}, h.Name.String(), h.End)
	if cap(w.spare) > 2*(w.segmentSize+maxFrameSize) { // A huge event's buffer is not reused, and only one exists at a time.
		w.spare = nil
		return w.awaitUpload()
	}
	return nil
}

func (w *Writer) awaitUpload() (err error) {
	if w.uploaded != nil {
		err, w.uploaded = <-w.uploaded, nil
	}
	return err
}

func (w *Writer) upload(h Header, object []byte) (err error) {
	defer panics.Recover(w.ctx, &err)
	size := int64(len(object))
	if w.cfg.Admit != nil {
		if err := w.cfg.Admit(w.ctx, size); err != nil {
			return err
		}
	}
	if err := w.archive.store.Put(w.ctx, w.archive.cfg.Prefix+h.Name.String(), bytes.NewReader(object)); err != nil {
		return annotateSegment(h.Name, fmt.Errorf("%w: %w", ErrUnavailable, err))
	}
	if w.cfg.Stored != nil {
		w.cfg.Stored(h, size)
	}
	return nil
}
