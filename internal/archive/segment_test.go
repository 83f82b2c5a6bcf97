package archive

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"
)

// expectError replaces an object, and checks that reading it fails before the first event.
func (r *segmentRig) expectError(change string, name Name, object []byte, want error) {
	r.t.Helper()
	if object != nil {
		r.objects[name.String()] = object
	}
	events, err := r.read(name)
	for _, kind := range []error{ErrDamaged, ErrUnknownKey, ErrVersion, ErrUnavailable, fs.ErrNotExist} {
		if errors.Is(err, kind) != errors.Is(want, kind) || len(events) > 0 || !strings.Contains(fmt.Sprint(err), name.String()) {
			r.t.Fatalf("%s: got %d events and %v, want %v", change, len(events), err, want)
		}
	}
}

// decryptFrames returns the content of all frames but the last.
func (r *segmentRig) decryptFrames(name Name) [][]byte {
	reader, err := newFrameReader(bytes.NewReader(r.objects[name.String()]), r.archive.keys, name)
	r.check(err)
	frames, err := reader.readBody()
	r.check(err)
	return frames
}

// encryptFrames returns an authentic object with any content, for the zero Name.
func (r *segmentRig) encryptFrames(frames ...[]byte) []byte {
	object := newPreamble(r.archive.keys[0])
	c, err := newFrameCipher(r.archive.keys[0], object, Name{})
	r.check(err)
	for i, frame := range frames {
		object = c.appendFrame(object, uint64(i), frame)
	}
	return c.appendFrame(object, uint64(len(frames)), nil)
}

// equalBlocks returns events that fill three blocks of 4 KiB with the same content.
func equalBlocks() []Event { return slices.Repeat([]Event{sampleEvent(30, 4, make([]byte, 5000))}, 3) }

func TestSegment_DamageAtEveryByte(t *testing.T) {
	r := newSegmentRig(t, 4<<10)
	name := r.write(equalBlocks())
	object := r.objects[name.String()]
	for i := range object {
		r.expectError(fmt.Sprint("truncated at ", i), name, object[:i], ErrDamaged)
		changed, want := bytes.Clone(object), ErrDamaged
		changed[i] ^= 1 << (i % 8)
		if i == len(segmentMagic) {
			want = ErrVersion
		} else if i > len(segmentMagic) && i < preambleSize-saltSize {
			want = ErrUnknownKey
		}
		r.expectError(fmt.Sprint("changed at ", i), name, changed, want)
	}
	r.expectError("extended", name, append(object, 0), ErrDamaged)
}

func TestSegment_MovedFrames(t *testing.T) {
	r := newSegmentRig(t, 4<<10)
	frames := r.decryptFrames(r.write(equalBlocks()))
	object, other := r.encryptFrames(frames...), r.encryptFrames(frames...)
	r.objects[Name{}.String()] = object
	_, err := r.read(Name{})
	r.check(err)
	block := len(frames[1]) + len(frames[2]) + 2*frameOverhead
	first := preambleSize + len(frames[0]) + frameOverhead
	second, third := first+block, first+2*block
	for change, parts := range map[string][][]byte{
		"swapped":  {object[:first], object[second:third], object[first:second], object[third:]},
		"repeated": {object[:second], object[first:second], object[third:]},
		"removed":  {object[:third], object[third+block:]},
		"spliced":  {object[:second], other[second:]},
	} {
		r.expectError(change, Name{}, slices.Concat(parts...), ErrDamaged)
	}
}

func TestSegment_WrongEventCount(t *testing.T) {
	r := newSegmentRig(t, 4<<10)
	frames := r.decryptFrames(r.write(equalBlocks()))
	for _, changed := range [][][]byte{frames[:5], frames[:6], slices.Concat(frames, frames[1:3])} {
		r.objects[Name{}.String()] = r.encryptFrames(changed...)
		if _, err := r.read(Name{}); !errors.Is(err, ErrDamaged) {
			t.Errorf("%d frames: got %v", len(changed), err)
		}
	}
}

func TestSegment_NameIsAuthenticatedWithoutPrefix(t *testing.T) {
	r := newSegmentRig(t, 0)
	name := r.write(equalBlocks())
	object := r.objects[name.String()]
	for _, other := range []Name{{name.Chain, 1}, {Chain: ChainID{1, name.Chain.Random}}, {}} {
		r.expectError("missing", other, nil, fs.ErrNotExist)
		r.expectError("renamed", other, object, ErrDamaged)
	}
	r.archive.cfg.Prefix, r.objects = "copy/", map[string][]byte{"copy/" + name.String(): object}
	r.expect(equalBlocks())
}

func TestSegment_BrokenDownloadIsNotDamage(t *testing.T) {
	r := newSegmentRig(t, 0)
	name := r.write(sampleEvents(100, 5000))
	object := r.objects[name.String()]
	r.endErr = io.ErrUnexpectedEOF
	for _, size := range []int{0, preambleSize, len(object) - 1, len(object), 1 << 10} {
		r.expectError(fmt.Sprint("broken at ", size), name, object[:size], ErrUnavailable)
	}
	if _, err := r.archive.ReadHeader(t.Context(), name); err != nil {
		t.Errorf("ReadHeader needs more than 1 KiB: %v", err)
	}
}

func TestSegment_KeyRotation(t *testing.T) {
	r := newSegmentRig(t, 0)
	events := sampleEvents(20, 100)
	old := r.write(events[:10])
	r.archive.keys = []key{repeatedKey(2), repeatedKey(1)}
	recent := r.write(events[10:])
	r.expect(events)

	r.archive.keys = r.archive.keys[:1]
	if h, err := r.archive.ReadHeader(t.Context(), recent); err != nil || h.KeyID != repeatedKey(2).id.String() {
		t.Errorf("the new segment has key %s: %v", h.KeyID, err)
	}
	if _, err := r.read(old); !errors.Is(err, ErrUnknownKey) || !strings.Contains(err.Error(), repeatedKey(1).id.String()) {
		t.Errorf("got %v, want the id of the removed key", err)
	}
}

// Random bytes would survive compression unchanged. A repeated nonce would repeat ciphertext.
func TestSegment_RevealsNoContent(t *testing.T) {
	r := newSegmentRig(t, 4<<10)
	row := incompressible(200)
	events := slices.Repeat([]Event{sampleEvent(typeQuery, 4, row), sampleEvent(30, 4, append(make([]byte, 5000), row...))}, 20)
	r.write(events)
	header, err := json.Marshal(r.stored[0])
	r.check(err)
	plaintext, seen := slices.Concat(row, header), map[string]bool{}
	for name, object := range r.objects {
		for i := preambleSize - saltSize; i+8 <= len(object); i++ {
			window := object[i : i+8]
			if seen[string(window)] || bytes.Contains(plaintext, window) {
				t.Fatalf("%s reveals %q at %d", name, window, i)
			}
			seen[string(window)] = true
		}
	}
}
