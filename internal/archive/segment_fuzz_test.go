package archive

import (
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
)

// readFuzzed checks that an object yields well-formed events or a named error.
func (r *segmentRig) readFuzzed(object []byte) {
	r.objects[Name{}.String()] = object
	events, err := r.read(Name{})
	if !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrVersion) && !errors.Is(err, ErrUnknownKey) {
		r.check(err)
	}
	for _, e := range events {
		if len(e.Data) < eventHeaderSize || int(binary.LittleEndian.Uint32(e.Data[eventSizeOffset:])) != len(e.Data) {
			r.t.Fatalf("malformed event %.80x", e.Data)
		}
	}
}

func FuzzSegment_Object(f *testing.F) {
	r := newSegmentRig(f, 0)
	f.Add(r.encryptFrames(r.decryptFrames(r.write(sampleEvents(10, 5)))...))
	f.Fuzz(func(t *testing.T, object []byte) { newSegmentRig(t, 0).readFuzzed(object) })
}

// FuzzSegment_Content encrypts its input, and optionally compresses it, to reach the parsers.
func FuzzSegment_Content(f *testing.F) {
	r := newSegmentRig(f, 0)
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	r.check(err)
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	r.check(err)
	rows, commit := sampleEvent(30, 4, []byte("row")), sampleEvent(typeXID, 40, []byte{1})
	for _, events := range [][]Event{{rows}, {rows, commit, rows}} {
		frames := r.decryptFrames(r.write(events))
		f.Add(frames[0], frames[1], frames[2], false)
		header, headerErr := s2.Decode(nil, frames[0])
		columns, columnsErr := decoder.DecodeAll(frames[1], nil)
		tails, tailsErr := s2.Decode(nil, frames[2])
		r.check(errors.Join(headerErr, columnsErr, tailsErr))
		f.Add(header, columns, tails, true)
		for i, b := range columns {
			f.Add(header, columns[:i], tails, true)
			f.Add(header, slices.Concat(columns[:i], []byte{b ^ 0x7f}, columns[i+1:]), tails, true)
		}
	}
	f.Fuzz(func(t *testing.T, header, columns, tails []byte, compress bool) {
		if compress {
			header, columns, tails = s2.Encode(nil, header), encoder.EncodeAll(columns, nil), s2.Encode(nil, tails)
		}
		r := newSegmentRig(t, 0)
		r.readFuzzed(r.encryptFrames(header, columns, tails))
	})
}

func FuzzSegment_RoundTrip(f *testing.F) {
	f.Add([]byte("\x10\x01\x00\x00a\x10\x01\x00\x00b\x1e\x03\xff\x07row"))
	f.Add(incompressible(1000))
	f.Fuzz(func(t *testing.T, input []byte) {
		var events []Event
		for len(input) >= 4 {
			size := min(4+int(input[1]), len(input))
			e := sampleEvent(input[0], uint64(int8(input[2])), input[4:size])
			e.End = uint64(int8(input[3])) << 28
			events, input = append(events, e), input[size:]
		}
		r := newSegmentRig(t, 1<<10)
		r.write(events)
		r.expect(events)
	})
}
