package archive

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/klauspost/compress/s2"

	"cdcd/internal/largebuf"
)

// headerRoom is reserved before the blocks, because the header is known last.
const headerRoom = 4 << 10

// segmentBuilder assembles the stored form of one segment.
type segmentBuilder struct {
	cipher  *frameCipher
	buffer  []byte // headerRoom, and then the frames
	frames  uint64
	rawSize int // of the blocks before compression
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

// addBlock encodes b with the given tails.
func (s *segmentBuilder) addBlock(b *blockEncoder, tails []byte) error {
	s.rawSize += b.size
	if len(tails) > max(maxFrameSize, cap(s.buffer)) { // Repeated growth would multiply a huge event's memory.
		s.buffer = largebuf.Grow(s.buffer, len(tails)+len(tails)>>10+headerRoom)
	}
	return b.encode(tails, s.addFrame)
}

func (s *segmentBuilder) addFrame(content []byte) {
	if n := len(content) + frameOverhead; n > cap(s.buffer)-len(s.buffer) {
		s.buffer = slices.Grow(s.buffer, n+min(2*len(s.buffer), 8<<20))
	}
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
		return nil, errors.New("the GTID sets and table lists exceed 64 MiB")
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
