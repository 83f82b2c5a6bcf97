package snapshot

import "sync"

// bufferBytes is a batch, and room for most rows that fill it.
const bufferBytes = batchBytes + 8<<10

// buffers has the memory of batches used again.
type buffers struct{ pool sync.Pool }

// get returns an empty buffer.
func (s *buffers) get() []byte {
	if b, ok := s.pool.Get().(*[bufferBytes]byte); ok {
		return b[:0]
	}
	return make([]byte, 0, bufferBytes)
}

// put takes back a buffer that nothing refers to. One of another size is left to the collector.
func (s *buffers) put(b []byte) {
	if cap(b) == bufferBytes {
		s.pool.Put((*[bufferBytes]byte)(b[:bufferBytes]))
	}
}
