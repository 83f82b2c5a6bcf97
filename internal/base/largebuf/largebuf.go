package largebuf

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"time"
	"weak"
)

// Threshold is the size in bytes from which a row or a buffer is large. A large buffer must not
// be kept for reuse.
const Threshold = 1 << 20

const (
	minGarbage   = 8 << 20  // the number of bytes that justifies a collection
	maxReused    = 15 << 20 // below the size of a full MySQL packet
	smallHeap    = 32 << 20 // the heap size up to which the runtime's own collections are sufficient
	releaseDelay = 5 * time.Second
	// After maxReleaseDelay, the runtime's own collection every two minutes is sufficient.
	maxReleaseDelay = time.Minute
)

const heapMetric = "/memory/classes/heap/objects:bytes"

// Make returns an empty buffer with capacity n. If n is large, Make may first wait for a garbage
// collection.
func Make(n int) []byte {
	if n < Threshold || !collectionDue(n) {
		return make([]byte, 0, n)
	}
	collect(n)
	b := make([]byte, n)
	releaseAfterUse(weak.Make(&b[0]), releaseDelay)
	return b[:0]
}

// Grow is like [slices.Grow], but uses [Make] if n is large. It then adds spare capacity only if
// b is much longer than n.
func Grow(b []byte, n int) []byte {
	if n < Threshold || n <= cap(b)-len(b) {
		return slices.Grow(b, n)
	}
	return append(Make(len(b)+max(n, len(b)/4)), b...)
}

// Reclaim collects garbage, if that is worthwhile after the caller has dropped n bytes.
func Reclaim(n int) {
	if n >= minGarbage && collectionDue(n) {
		collect(n)
	}
}

// collect frees unreferenced buffers of about n bytes. It keeps the pages of smaller buffers for
// reuse, because page faults would halve the throughput. Larger buffers rarely fit in free pages.
func collect(n int) {
	switch {
	case n >= maxReused:
		debug.FreeOSMemory()
	case readMetric(heapMetric)+int64(n) > smallHeap:
		runtime.GC()
	}
}

// collectionDue reports whether n more bytes justify a garbage collection. The cost of a
// collection depends on the memory that contains pointers. At least that much must be allocated
// between two collections, so that one connector cannot keep the collector of a large node busy.
func collectionDue(n int) bool {
	allocated := readMetric(heapMetric) - readMetric("/gc/heap/live:bytes")
	return max(allocated, 0)+int64(n) >= max(minGarbage, readMetric("/gc/scan/heap:bytes"))
}

// releaseAfterUse returns a buffer's memory to the operating system once it is unreferenced. An
// idle process would otherwise keep the memory for minutes.
//
// The delay doubles while the buffer is in use, for example during a Kafka outage.
func releaseAfterUse(buffer weak.Pointer[byte], delay time.Duration) {
	time.AfterFunc(delay, func() {
		if buffer.Value() == nil {
			if readMetric("/memory/classes/heap/free:bytes") >= 2*minGarbage {
				debug.FreeOSMemory()
			}
			return
		}
		var stats debug.GCStats
		debug.ReadGCStats(&stats)
		if time.Since(stats.LastGC) > releaseDelay/2 { // the timers of all buffers share collections
			runtime.GC() // emptying a sync.Pool takes two collections
			debug.FreeOSMemory()
		}
		if delay < maxReleaseDelay {
			releaseAfterUse(buffer, 2*delay)
		}
	})
}

func readMetric(name string) int64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}
