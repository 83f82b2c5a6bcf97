package archive

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"testing"
	"testing/iotest"
	"time"

	"cdcd/event"
	"cdcd/internal/cloud/objectstore"
)

// segmentRig is an archive in memory. It is its own store.
type segmentRig struct {
	objectstore.Store

	t       testing.TB
	archive *Archive
	objects map[string][]byte
	stored  []Header
	putErr  error
	endErr  error // ends each download
}

func newSegmentRig(t testing.TB, segmentBytes int) *segmentRig {
	t.Helper()
	r := &segmentRig{t: t, objects: map[string][]byte{}, endErr: io.EOF}
	r.archive = &Archive{cfg: Config{SegmentBytes: segmentBytes, SegmentAge: time.Hour}, store: r, keys: []key{repeatedKey(1)}}
	return r
}

func repeatedKey(b byte) key {
	k, _ := parseKey(base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{b}, keySize)))
	return k
}

func (r *segmentRig) Put(_ context.Context, key string, content io.Reader) (err error) {
	if r.putErr != nil || r.objects == nil {
		return r.putErr
	}
	r.objects[key], err = io.ReadAll(content)
	return err
}

func (r *segmentRig) Get(_ context.Context, key string) (io.ReadCloser, error) {
	object, ok := r.objects[key]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(io.MultiReader(bytes.NewReader(object), iotest.ErrReader(r.endErr))), nil
}

func (r *segmentRig) check(err error) {
	if err != nil {
		r.t.Helper()
		r.t.Fatal(err)
	}
}

func (r *segmentRig) newWriter(cfg WriterConfig) *Writer {
	cfg.Stored = func(h Header, _ int64) { r.stored = append(r.stored, h) }
	w := r.archive.NewWriter(r.t.Context(), cfg)
	r.t.Cleanup(func() { _ = w.Close() })
	return w
}

func (r *segmentRig) append(w *Writer, events []Event) {
	for _, e := range events {
		r.check(w.Append(e))
	}
}

// write stores a chain of one transaction, and returns the name of its last segment.
func (r *segmentRig) write(events []Event) Name {
	w := r.newWriter(WriterConfig{Start: *sampleBoundary(1)})
	r.append(w, events)
	w.Mark(sampleBoundary(2), 1)
	r.check(w.Flush())
	return r.stored[len(r.stored)-1].Name
}

func (r *segmentRig) read(name Name) (all []Event, err error) {
	s, err := r.archive.OpenSegment(r.t.Context(), name)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	for {
		events, err := s.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return all, err
		}
		for _, e := range events {
			if reused := e.Data; len(reused) <= largeEventSize {
				e.Data = bytes.Clone(reused)
				clear(reused[:cap(reused)])
			}
			all = append(all, e)
		}
	}
}

// expect compares the events of all stored segments.
func (r *segmentRig) expect(want []Event) {
	r.t.Helper()
	var got []Event
	for _, h := range r.stored {
		events, err := r.read(h.Name)
		r.check(err)
		got = append(got, events...)
	}
	if len(got) != len(want) {
		r.t.Fatalf("read %d events, want %d", len(got), len(want))
	}
	for i, w := range want {
		if g := got[i]; g.Start != w.Start || g.End != w.End || !bytes.Equal(g.Data, w.Data) {
			r.t.Fatalf("event %d is %d-%d %.80x, want %d-%d %.80x", i, g.Start, g.End, g.Data, w.Start, w.End, w.Data)
		}
	}
}

func sampleBoundary(n uint64) *event.Position {
	const server = "3e11fa47-71ca-11e1-9e33-c80aa9429562"
	return &event.Position{
		Flavor: event.MySQL, Server: server, File: "binlog.000001", Offset: n << 32,
		GTIDs: event.GTIDText(fmt.Sprintf("%s:1-%d", server, n+1)),
	}
}

func sampleEvent(eventType byte, start uint64, body []byte) Event {
	data := append(make([]byte, eventHeaderSize, eventHeaderSize+len(body)), body...)
	data[eventTypeOffset] = eventType
	binary.LittleEndian.PutUint32(data[eventSizeOffset:], uint32(len(data)))
	return Event{start, start + uint64(len(data)) + 4, data}
}

func incompressible(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// sampleEvents returns the same events in every release, with each kind of offset.
func sampleEvents(count int, maxBody uint64) []Event {
	random, bodies := rand.NewPCG(1, 2), incompressible(int(maxBody)+256)
	types := []byte{typeGTID, typeQuery, 19, 30, typeXID, typeMariaDBGTID}
	events, previous := make([]Event, count), Event{End: 1<<32 - 100}
	for i := range events {
		e := sampleEvent(types[i%len(types)], previous.End, bodies[i%256:][:random.Uint64()%maxBody])
		switch random.Uint64() % 8 {
		case 0: // in a compressed transaction
			e.Start, e.End = previous.Start, previous.End
		case 1: // after skipped rows
			e.Start, e.End = e.Start+5<<30, e.End+5<<30
		case 2: // artificial
			e.Start, e.End = 4, 4
		}
		events[i], previous = e, e
	}
	return events
}
