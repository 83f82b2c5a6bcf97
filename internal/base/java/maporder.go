package java

import (
	"cmp"
	"slices"
	"unicode/utf16"
)

// MapOrder returns the iteration order of a java.util.HashMap to which the entries were added.
// size is the map's initial capacity, or 0 for the default.
func MapOrder[T any](entries []T, name func(T) string, size int) []T {
	capacity := 16
	if size > 0 {
		for capacity = 1; capacity < size; capacity *= 2 {
		}
	}
	for 4*len(entries) > 3*capacity {
		capacity *= 2
	}
	entries = slices.Clone(entries)
	slices.SortStableFunc(entries, func(a, b T) int { // a bucket keeps insertion order
		return cmp.Compare(MapBucket(name(a), capacity), MapBucket(name(b), capacity))
	})
	return entries
}

// MapCapacity returns the initial capacity of a Java HashMap that is constructed from a
// collection of n entries.
func MapCapacity(n int) int { return n*4/3 + 1 }

// MapBucket returns the bucket of a String in a HashMap whose capacity is a power of two.
func MapBucket(name string, capacity int) int { return int(MapHash(name)) & (capacity - 1) }

// MapHash returns HashMap.hash of a String.
func MapHash(s string) uint32 {
	h := uint32(0)
	for _, u := range utf16.Encode([]rune(s)) {
		h = 31*h + uint32(u)
	}
	return h ^ h>>16
}

// SetOrder returns the iteration order of a java.util.HashSet to which the names were added.
// The size argument is the set's initial capacity, or 0 for the default.
func SetOrder(names []string, size int) []string {
	return MapOrder(names, func(name string) string { return name }, size)
}

// HashSetOf returns the iteration order of a HashSet that is constructed from a list.
func HashSetOf(names []string) []string { return SetOrder(names, max(16, MapCapacity(len(names)))) }

// HashSetCopy returns the iteration order of new HashSet(s), where s is a default HashSet to
// which the names were added.
func HashSetCopy(names []string) []string { return HashSetOf(SetOrder(names, 0)) }

// ConcurrentOrder returns the iteration order of a java.util.concurrent.ConcurrentHashMap to
// which the names were added.
func ConcurrentOrder(names []string) []string {
	buckets := make([][]string, 16)
	for i, name := range names {
		at := MapBucket(name, len(buckets))
		buckets[at] = append(buckets[at], name)
		if (i+1)*4 >= len(buckets)*3 {
			buckets = doubleBuckets(buckets)
		}
	}
	return slices.Concat(buckets...)
}

// doubleBuckets doubles the capacity as Java's ConcurrentHashMap does. In each old bucket, the
// trailing entries that all move to the same new bucket keep their order. The earlier entries
// are prepended one by one, which reverses them.
// Source: ConcurrentHashMap.transfer on OpenJDK 17.
func doubleBuckets(old [][]string) [][]string {
	capacity := 2 * len(old)
	next := make([][]string, capacity)
	for _, names := range old {
		if len(names) == 0 {
			continue
		}
		run, target := len(names)-1, MapBucket(names[len(names)-1], capacity)
		for run > 0 && MapBucket(names[run-1], capacity) == target {
			run--
		}
		next[target] = names[run:]
		for _, name := range names[:run] {
			at := MapBucket(name, capacity)
			next[at] = append([]string{name}, next[at]...)
		}
	}
	return next
}
