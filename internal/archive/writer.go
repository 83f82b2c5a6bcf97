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
	"cdcd/internal/base/panics"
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
	Skipped  string         // see Header

	Admit  func(ctx context.Context, h Header, size int64) error // precedes each upload; an error ends the Writer
	Stored func(h Header, size int64)                            // follows each upload
}

// Writer stores one chain. It compresses one block and uploads one segment in the background.
// After an error, it stores nothing more and returns that error. It is not safe for concurrent use.
type Writer struct {
	archive     *Archive
	cfg         WriterConfig
	ctx         context.Context //nolint:containedctx // an upload outlives the call that starts it
	cancel      context.CancelFunc
	segmentSize int
	file        File
	err         error

	header           Header // describes the open segment
	earliest, latest int64  // its commit times
	inTransaction    bool   // events follow the last boundary
	due              time.Time
	block            blockEncoder

	encoding  task // owns the next two fields while it runs
	fullBlock blockEncoder
	segment   segmentBuilder

	uploading task
	spare     []byte // the buffer of the last upload
}

// NewWriter starts a chain. The context applies to all uploads.
func (a *Archive) NewWriter(ctx context.Context, cfg WriterConfig) *Writer {
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails
	w := &Writer{archive: a, cfg: cfg, segmentSize: cmp.Or(a.cfg.SegmentBytes, defaultSegmentSize), file: File{Name: cfg.Start.File}}
	w.ctx, w.cancel = context.WithCancel(ctx)
	w.beginSegment(Name{Chain: ChainID{cfg.Number, binary.LittleEndian.Uint64(random[:])}}, cfg.Previous, storedPosition(cfg.Start))
	w.header.Skipped = cfg.Skipped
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
		return fmt.Errorf("cannot archive the event at %s:%d: invalid size %d bytes; the archive accepts events of %d to %d bytes", w.file.Name, e.Start, len(e.Data), eventHeaderSize, maxEventSize)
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
	if err := w.encoding.wait(); err != nil {
		return err
	}
	if size := w.block.size; size >= blockSize && !w.isFull(size) { // No cut depends on the result.
		name := w.header.Name
		w.block, w.fullBlock = w.fullBlock, w.block
		w.encoding.start(w.ctx, func() error { return w.encodeBlock(name, &w.fullBlock, w.fullBlock.tails) })
		return nil
	}
	if err := w.endBlock(w.block.tails); err != nil || !w.isFull(0) {
		return err
	}
	return w.cutSegment()
}

// isFull reports whether the segment is full after n more bytes.
func (w *Writer) isFull(n int) bool {
	return w.segment.size()+n >= w.segmentSize || w.segment.rawSize+n >= min(maxRawSize, maxRawRatio*w.segmentSize)
}

func (w *Writer) endBlock(tails []byte) error {
	if err := w.encoding.wait(); err != nil {
		return err
	}
	return w.encodeBlock(w.header.Name, &w.block, tails)
}

func (w *Writer) encodeBlock(name Name, b *blockEncoder, tails []byte) error {
	err := w.segment.begin(w.archive.keys[0], name)
	if err == nil && b.size > 0 {
		err = w.segment.addBlock(b, tails, w.segmentSize)
	}
	return annotateSegment(name, err)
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
		(end.File != "" && (end.Server != start.Server || end.File != start.File || end.Offset > start.Offset))
}

// Due returns the time at which Flush must be called, or zero if no new boundary is buffered.
func (w *Writer) Due() time.Time { return w.due }

// Flush cuts the segment and waits until it is stored. If the chain continues another one, its
// first segment stays open until it has a new boundary, so that reconnecting stores nothing.
func (w *Writer) Flush() error {
	h := &w.header
	if w.err == nil && (!w.due.IsZero() || (h.Events > 0 && (h.Name.Index > 0 || h.Previous == ""))) {
		w.err = w.cutSegment()
		w.releaseBuffers()
	}
	w.err = cmp.Or(w.err, w.uploading.wait())
	return w.err
}

// Close discards the buffered events, cancels a running upload and waits for it to end.
func (w *Writer) Close() error {
	w.cancel()
	_, _ = w.encoding.wait(), w.uploading.wait() // Only Flush guarantees that events are stored.
	w.releaseBuffers()
	w.err = cmp.Or(w.err, annotateSegment(w.header.Name, fs.ErrClosed))
	return nil
}

func (w *Writer) releaseBuffers() {
	w.block, w.fullBlock, w.segment, w.spare = blockEncoder{}, blockEncoder{}, segmentBuilder{}, nil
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
	if err := w.uploading.wait(); err != nil {
		return err
	}
	w.uploading.start(w.ctx, func() error { return w.upload(h, object) })
	w.segment, w.spare = segmentBuilder{buffer: w.spare[:0]}, w.segment.buffer
	w.beginSegment(Name{h.Name.Chain, h.Name.Index + 1}, h.Name.String(), h.End)
	if cap(w.spare) > 2*(w.segmentSize+maxFrameSize) { // A huge event's buffer is not reused, and only one exists at a time.
		w.spare = nil
		return w.uploading.wait()
	}
	return nil
}

func (w *Writer) upload(h Header, object []byte) error {
	size := int64(len(object))
	if w.cfg.Admit != nil {
		if err := w.cfg.Admit(w.ctx, h, size); err != nil {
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

// task runs one function at a time in the background.
type task struct{ done chan error }

func (t *task) start(ctx context.Context, f func() error) {
	done := make(chan error, 1)
	t.done = done
	go func() {
		var err error
		defer func() { done <- err }()
		defer panics.Recover(ctx, &err)
		err = f()
	}()
}

// wait returns the result of the running function, if there is one.
func (t *task) wait() (err error) {
	if t.done != nil {
		err, t.done = <-t.done, nil
	}
	return err
}
