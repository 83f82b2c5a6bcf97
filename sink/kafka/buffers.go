package kafka

import "sync"

// buffers pools batch memory in size classes that grow by a factor of four. Growing a batch
// therefore copies at most a third of its final capacity, and a small batch does not occupy a
// large buffer.
type buffers struct {
	pools [sizeClasses]sync.Pool
}

const (
	sizeClasses   = 6
	minBufferSize = 4 << 10 // for a batch of unknown size
	smallestClass = 1 << 10 // each of 10,000 partitions may hold a batch; the largest class is 1 MiB
)

// get returns an empty buffer with a capacity of at least n bytes. Buffers above the largest
// size class are allocated exactly and are not pooled.
func (s *buffers) get(n int) []byte {
	class, size := sizeClass(n)
	if class == sizeClasses {
		return make([]byte, 0, n)
	}
	if b, ok := s.pools[class].Get().(*[]byte); ok {
		return (*b)[:0]
	}
	return make([]byte, 0, size)
}

// put returns b to the pool. The caller must not use b afterwards.
func (s *buffers) put(b []byte) {
	class, size := sizeClass(cap(b))
	if class < sizeClasses && cap(b) == size {
		s.pools[class].Put(&b)
	}
}

// grow moves b's contents to a buffer with a capacity of at least n bytes.
func (s *buffers) grow(b []byte, n int) []byte {
	grown := append(s.get(n), b...)
	s.put(b)
	return grown
}

// roundUp returns the capacity that get allocates for n bytes.
func roundUp(n int) int {
	class, size := sizeClass(n)
	if class == sizeClasses {
		return n
	}
	return size
}

func sizeClass(n int) (class, size int) {
	size = smallestClass
	for class < sizeClasses && size < n {
		class, size = class+1, size*4
	}
	return class, size
}
