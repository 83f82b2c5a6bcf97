package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"testing"
)

func TestCodec_RoundTrip(t *testing.T) {
	var large []Event
	for _, size := range []int{largeEventSize, largeEventSize + 1, tailFrameSize + eventHeaderSize, 40, 3 << 20} {
		large = append(large, sampleEvent(30, 4, incompressible(size-eventHeaderSize)))
	}
	for name, events := range map[string][]Event{
		"one":         sampleEvents(1, 1),
		"few groups":  sampleEvents(30_000, 3),
		"many groups": sampleEvents(3000, 300),
		"long tails":  sampleEvents(20, largeEventSize),
		"large":       slices.Concat(sampleEvents(5, 50), large),
	} {
		for _, size := range []int{4 << 10, 8 << 20} {
			t.Run(fmt.Sprint(name, "/", size), func(t *testing.T) {
				r := newSegmentRig(t, size)
				r.write(events)
				r.expect(events)
			})
		}
	}
}

func TestCodec_LargestEvent(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("needs 3 GiB; set CDCD_TEST_ALL=1")
	}
	r, events := newSegmentRig(t, 0), append([]Event{sampleEvent(30, 4, make([]byte, 1<<30))}, sampleEvents(3, 50)...)
	copy(events[0].Data[1<<29:], incompressible(40<<20))
	r.write(events)
	r.expect(events)
}

func TestCodec_OnlyFormatDescriptionKeepsLogPos(t *testing.T) {
	format, rows := sampleEvent(typeFormat, 4, []byte("body")), sampleEvent(30, 4, nil)
	format.Data[eventLogPosOffset], rows.Data[eventLogPosOffset], rows.Data[eventSizeOffset] = 1, 2, 3
	r := newSegmentRig(t, 0)
	r.write([]Event{format, rows})
	r.expect([]Event{format, sampleEvent(30, 4, nil)})
}

func TestCodec_FalseSizeIsNotAllocated(t *testing.T) {
	var b blockEncoder
	var d blockDecoder
	tail := b.addHead(sampleEvent(30, 4, []byte("row")))
	binary.LittleEndian.PutUint32(b.groups[0].records[recordHead+eventSizeOffset:], 1<<30)
	if err := b.encode(tail, func(frame []byte) { d.frames = append(d.frames, slices.Clone(frame)) }); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, blockErr := d.decodeBlock()
	_, headerErr := parseHeader(binary.AppendUvarint(nil, 1<<30))
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 1<<20 || !errors.Is(blockErr, ErrDamaged) || !errors.Is(headerErr, ErrDamaged) {
		t.Errorf("allocated %d bytes, and got %v and %v", n, blockErr, headerErr)
	}
}

// emptyTransactions imitates MySQL's events for 16 clients that commit 2,000 uncaptured rows per
// second, one at a time.
func emptyTransactions(count uint64) (events []Event) {
	le, random := binary.LittleEndian, rand.New(rand.NewPCG(1, 2))
	offset, micros := uint64(4), uint64(1.7e15)
	add := func(eventType byte, body []byte) {
		e := sampleEvent(eventType, offset, body)
		le.PutUint32(e.Data, uint32(micros/1e6))
		events, offset = append(events, e), e.End
	}
	gtid, begin := incompressible(56), incompressible(53)
	for i := range count {
		rows := 220 + random.Uint64N(64)
		micros += random.Uint64N(1000)
		le.PutUint64(gtid[17:], i)
		le.PutUint64(gtid[26:], i&^3)
		le.PutUint64(gtid[34:], i+1)
		le.PutUint64(gtid[42:], micros)
		le.PutUint16(gtid[50:], uint16(186+rows))
		add(typeGTID, gtid)
		le.PutUint32(begin, random.Uint32N(16))
		add(typeQuery, begin)
		offset += rows
		add(typeXID, le.AppendUint64(nil, 4*i+random.Uint64N(4)))
	}
	return events
}

func TestCodec_EmptyTransactionsAreSmall(t *testing.T) {
	const count = 10_000
	r, events := newSegmentRig(t, 0), emptyTransactions(count)
	size := float64(len(r.objects[r.write(events).String()]))
	r.expect(events)
	// Captured rows may need another 0.5 %.
	if share := size / float64(events[len(events)-1].End); share > 0.015 {
		t.Errorf("the archive has %.2f %% of the binlog's size, or %.1f bytes per transaction", 100*share, size/count)
	}
}

func TestCodec_NoAllocationPerEvent(t *testing.T) {
	r, end := newSegmentRig(t, 0), sampleBoundary(1)
	events, w := append(emptyTransactions(5000), sampleEvents(6000, 4)...), r.newWriter(WriterConfig{})
	writing := testing.AllocsPerRun(4, func() {
		for _, e := range events {
			r.check(w.Append(e))
			w.Mark(end, 1)
		}
	})
	r.check(w.Flush())
	s, err := r.archive.OpenSegment(t.Context(), r.stored[0].Name)
	r.check(err)
	reading := testing.AllocsPerRun(4, func() {
		_, err := s.Next()
		r.check(err)
	})
	if limit := float64(len(events) / 10); writing > limit || reading > limit { // Buffers grow, and the race detector disables pools.
		t.Errorf("%v allocations to write %d events, and %v to read a block", writing, len(events), reading)
	}
}

func BenchmarkCodec_EmptyTransactions(b *testing.B) {
	const count = 100_000
	r, events := newSegmentRig(b, 0), emptyTransactions(count)
	name := r.write(events)
	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			s, err := r.archive.OpenSegment(b.Context(), name)
			for r.check(err); err == nil; {
				_, err = s.Next()
			}
		}
		b.ReportMetric(float64(len(r.objects[name.String()]))/count, "B/txn")
	})
	b.Run("write", func(b *testing.B) {
		for r.objects = nil; b.Loop(); {
			r.write(events)
		}
	})
}

// Short statements of a few sizes produce more than a thousand zstd frames in one block.
func TestCodec_ManyColumnsAreNotCopiedRepeatedly(t *testing.T) {
	r, events, text := newSegmentRig(t, 0), make([]Event, 4000), incompressible(1<<20)
	for i := range events {
		events[i] = sampleEvent(typeQuery, 4, text[i*250:][:220+i%7])
	}
	r.write(events)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r.expect(events)
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 64<<20 {
		t.Errorf("allocated %d MiB to read 1 MiB", n>>20)
	}
}
