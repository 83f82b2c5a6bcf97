package archive

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/klauspost/compress/s2"

	"cdcd/internal/base/largebuf"
)

const (
	headerRoom = 4 << 10   // reserved before the blocks, because the header is known last
	busySize   = 256 << 10 // a segment that exceeds it gets a buffer of the full size
)

// segmentBuilder assembles the stored form of one segment.
type segmentBuilder struct {
	cipher  *frameCipher
	buffer  []byte // headerRoom, and then the frames
	frames  uint64
	rawSize int // the size of the blocks before compression
}

// size returns the stored size of the blocks.
func (s *segmentBuilder) size() int { return max(0, len(s.buffer)-headerRoom) }

// begin derives the segment's key, unless it has done so already.
func (s *segmentBuilder) begin(k key, name Name) (err error) {
	if s.cipher == nil {
		s.buffer = slices.Grow(s.buffer[:0], headerRoom)[:headerRoom]
		s.cipher, err = newFrameCipher(k, newPreamble(k), name)
	}
	return err
}

// addBlock encodes b with the given tails. The segment will be cut at segmentSize.
func (s *segmentBuilder) addBlock(b *blockEncoder, tails []byte, segmentSize int) error {
	s.rawSize += b.size
	// Repeated growth would slow down a backlog, and multiply the memory of a huge event.
	switch full := segmentSize + maxFrameSize; {
	case len(tails) > full:
		s.buffer = largebuf.Grow(s.buffer, len(tails)+len(tails)>>10+headerRoom)
	case s.size() > busySize && cap(s.buffer) < full:
		s.buffer = append(make([]byte, 0, full), s.buffer...)
	}
	return b.encode(tails, s.addFrame)
}

func (s *segmentBuilder) addFrame(content []byte) {
	s.frames++
	s.buffer = s.cipher.appendFrame(s.buffer, s.frames, content)
}

// finish returns the object, which is a part of s.buffer.
func (s *segmentBuilder) finish(h Header) ([]byte, error) {
	text, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	if s2.MaxEncodedLen(len(text)) > maxHeaderSize {
		return nil, errors.New("the GTID sets and table lists exceed 64 MiB in one archive segment, which is a fixed limit; report it with the size of gtid_executed and the number of tables")
	}
	s.addFrame(nil)
	front := s.cipher.appendFrame(slices.Clip(s.cipher.preamble), 0, s2.Encode(nil, text))
	start := max(0, headerRoom-len(front))
	if len(front) > headerRoom {
		s.buffer = slices.Replace(s.buffer, 0, headerRoom, front...)
	} else {
		copy(s.buffer[start:], front)
	}
	return s.buffer[start:], nil
}
