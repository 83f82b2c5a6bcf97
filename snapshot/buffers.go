package snapshot

import "sync"

// bufferBytes is the capacity of a pooled row buffer. It leaves room for the row that takes a
// batch over batchBytes.
const bufferBytes = batchBytes + 8<<10

// bufferPool recycles batch buffers.
type bufferPool struct{ pool sync.Pool }

// get returns an empty buffer.
func (s *bufferPool) get() []byte {
	if b, ok := s.pool.Get().(*[bufferBytes]byte); ok {
		return b[:0]
	}
	return make([]byte, 0, bufferBytes)
}

// put returns an unreferenced buffer to the pool. It ignores buffers of other sizes.
func (s *bufferPool) put(b []byte) {
	if cap(b) == bufferBytes {
		s.pool.Put((*[bufferBytes]byte)(b[:bufferBytes]))
	}
}
