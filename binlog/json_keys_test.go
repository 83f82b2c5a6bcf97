package binlog

import (
	"bytes"
	"encoding/binary"
	"strconv"
	"strings"
	"testing"
)

// objectOf builds a small object whose keys all have one value.
func objectOf(value []byte, keys ...string) []byte {
	le, at := binary.LittleEndian, 4+7*len(keys)
	var entries, body []byte
	for _, k := range keys {
		entries = le.AppendUint16(le.AppendUint16(entries, uint16(at+len(body))), uint16(len(k)))
		body = append(body, k...)
	}
	for range keys {
		entries = le.AppendUint16(append(entries, value[0]), uint16(at+len(body)))
		body = append(body, value[1:]...)
	}
	head := le.AppendUint16(le.AppendUint16([]byte{jsonSmallObject}, uint16(len(keys))), uint16(at+len(body)))
	return append(append(head, entries...), body...)
}

// keyedDocuments are alike in what finds their place in a cache, and are at its limits.
func keyedDocuments() [][]byte {
	v := []byte{jsonString, 1, 'v'}
	docs := [][]byte{
		objectOf(v, "a", "bc"), objectOf(v, "ab", "c"), objectOf(v, "a", "bd"), objectOf(v, "", "abc"), objectOf(v, ""),
		objectOf(v, "a", `"\`), objectOf(v, "a", "\n"), objectOf(v, "a", "é"), objectOf(v, "a", "😀"), objectOf(v, "a", "\xff"),
		objectOf(v, strings.Repeat("\x01", 20)),
	}
	for n := 22; n < 35; n++ {
		docs = append(docs, objectOf(v, "a", strings.Repeat("k", n)))
	}
	var many []string
	for i := range maxCachedKeys + 1 {
		many = append(many, strconv.Itoa(i))
	}
	docs = append(docs, objectOf(v, many[1:]...), objectOf(v, many...))
	deep := v
	for i := range len(keyCache{}) + 2 { // each level has other keys of the same size
		deep = objectOf(deep, "a", strconv.Itoa(i))
		docs = append(docs, deep)
	}
	// JSON_REMOVE leaves the bytes of a key, and a gap in the entries.
	gap := objectOf(v, "a", "bc", "d")
	gap[1+4+4+2]--
	for _, key := range []byte("xy") { // the first key lies behind the last one, in a value
		apart := objectOf([]byte{jsonString, 1, key}, "a", "b")
		apart[1+4] = byte(len(apart) - 2)
		docs = append(docs, apart)
	}
	return append(docs, gap)
}

// checkCached prints a document with a cache and without one, where there is room and where
// there is none.
func checkCached(t *testing.T, keys *keyCache, doc []byte) {
	t.Helper()
	plain, plainErr := appendJSON(nil, doc, nil)
	escaped, can, escapedErr := appendEscapedJSON(nil, doc, nil)
	for _, room := range []int{0, 1000} {
		got, err := appendJSON(make([]byte, 0, room), doc, keys)
		if (err == nil) != (plainErr == nil) || err == nil && !bytes.Equal(got, plain) {
			t.Errorf("%x: %s (%v), want %s (%v)", doc, got, err, plain, plainErr)
		}
	}
	for _, room := range []int{0, 1000} {
		got, ok, err := appendEscapedJSON(make([]byte, 0, room), doc, keys)
		if (err == nil) != (escapedErr == nil) || err == nil && (ok != can || !bytes.Equal(got, escaped)) {
			t.Errorf("%x: escaped %t, %s (%v), want %t, %s (%v)", doc, ok, got, err, can, escaped, escapedErr)
		}
	}
}

// FuzzKeyCache prints a document after another one, whose keys are in the cache.
func FuzzKeyCache(f *testing.F) {
	docs := keyedDocuments()
	for i, d := range docs {
		f.Add(docs[(i+1)%len(docs)], d)
	}
	f.Fuzz(func(t *testing.T, first, second []byte) { checkAfter(t, first, second) })
}

func checkAfter(t *testing.T, first, second []byte) {
	t.Helper()
	var keys keyCache
	_, _ = appendJSON(nil, first, &keys)
	checkCached(t, &keys, second)
}

func TestKeyCache_AnyOrder(t *testing.T) {
	docs := keyedDocuments()
	for _, first := range docs {
		for _, second := range docs {
			checkAfter(t, first, second)
		}
	}
	var keys keyCache
	for _, d := range recordedJSON(t) {
		checkCached(t, &keys, d)
	}
}

// TestKeyCache_NoAllocations has documents that take each other's places.
func TestKeyCache_NoAllocations(t *testing.T) {
	var keys keyCache
	docs, dst := keyedDocuments(), make([]byte, 0, 1<<20)
	if n := testing.AllocsPerRun(10, func() {
		for _, d := range docs {
			dst, _ = appendJSON(dst[:0], d, &keys)
			dst, _, _ = appendEscapedJSON(dst[:0], d, &keys)
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
