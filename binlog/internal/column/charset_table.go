package column

import (
	_ "embed"
	"fmt"
	"strings"
	"unicode/utf8"
)

// charsetTables holds the mappings of the non-Unicode character sets, which are the same in
// MySQL and MariaDB. internal/tools/charsets generates the file and documents its format.
//
//go:embed charsets.bin
var charsetTables string

// charTable converts one character set to Unicode. Its fields are substrings of charsetTables;
// unused ones are empty.
type charTable struct {
	blocks string // code points of multibyte characters, in blocks of 32
	single string // code points of one-byte characters
	// double maps two-byte codes, starting at 0x8000, to block numbers. Each entry covers 32
	// consecutive codes.
	double string
	// triple maps three-byte codes (lead byte 0x8F) to block numbers. Each entry covers 32
	// consecutive codes.
	triple string
	// quad maps the four-byte codes of GB18030. It holds the number of ranges, followed by the
	// first index and first code point of each range.
	quad string
}

// Sizes in bytes of one 16-bit entry of charsetTables, and of one block of 32 entries.
const (
	wordSize  = 2
	blockSize = 32 * wordSize
)

func tableNamed(name string) (t charTable, ok bool) {
	head, data, _ := strings.Cut(charsetTables, "\n\n")
	_, line, ok := strings.Cut(head, "\n"+name+" ")
	_, counted, _ := strings.Cut(head, "\nblocks ")
	var blocks, single, double, triple, quad int
	if n, _ := fmt.Sscan(counted, &blocks); !ok || n != 1 {
		return t, false
	}
	if n, _ := fmt.Sscan(line, &single, &double, &triple, &quad); n != 4 {
		return t, false
	}
	t.blocks, data = data[:blocks*blockSize], data[blocks*blockSize:]
	part := func(at int) string {
		if at < 0 {
			return ""
		}
		return data[at*wordSize:]
	}
	return charTable{blocks: t.blocks, single: part(single), double: part(double), triple: part(triple), quad: part(quad)}, true
}

// isASCIICompatible reports whether the bytes below 0x80 are ASCII.
func (t *charTable) isASCIICompatible() bool {
	for b := range utf8.RuneSelf {
		if wordAt(t.single, b) != rune(b) {
			return false
		}
	}
	return true
}

func (t *charTable) transcode(dst, src []byte) []byte {
	for len(src) > 0 {
		r, n := wordAt(t.single, int(src[0])), 1
		if r == 0 && src[0] != 0 {
			if r, n = t.decodeMultibyte(src); r == 0 {
				r = '?'
			}
		}
		dst, src = utf8.AppendRune(dst, r), src[n:]
	}
	return dst
}

// decodeMultibyte returns the multibyte character at the start of src and its length. r is 0 if
// the sequence has no mapping.
func (t *charTable) decodeMultibyte(src []byte) (r rune, n int) {
	switch {
	case t.double == "" || len(src) < 2 || src[0] < utf8.RuneSelf:
		return 0, 1
	case t.quad != "" && src[1] < '@':
		return t.decodeFourByte(src)
	case t.triple != "" && src[0] == 0x8f:
		if len(src) < 3 {
			return 0, len(src)
		}
		return t.lookupPair(t.triple, src[1], src[2]), 3
	}
	return t.lookupPair(t.double, src[0], src[1]), 2
}

func (t *charTable) lookupPair(index string, a, b byte) rune {
	if a < utf8.RuneSelf {
		return 0
	}
	code := int(a&0x7f)<<8 | int(b)
	return wordAt(t.blocks, int(wordAt(index, code/32))*32+code%32)
}

// decodeFourByte decodes a four-byte GB18030 sequence. Each sequence encodes an index into the
// characters that have no shorter encoding, in Unicode order. The supplementary planes start at
// 0x90308130.
func (t *charTable) decodeFourByte(src []byte) (r rune, n int) {
	if len(src) < 4 {
		return 0, len(src)
	}
	const beyond = 189000
	index := ((int(src[0])-0x81)*10+int(src[1])-'0')*1260 + (int(src[2])-0x81)*10 + int(src[3]) - '0'
	if index >= beyond {
		if r = rune(index-beyond) + 0x10000; r > utf8.MaxRune {
			r = 0
		}
		return r, 4
	}
	low, high := 0, int(wordAt(t.quad, 0)) // find the last range that starts at or before index
	for high-low > 1 {
		if middle := (low + high) / 2; int(wordAt(t.quad, 1+2*middle)) <= index {
			low = middle
		} else {
			high = middle
		}
	}
	first, r := int(wordAt(t.quad, 1+2*low)), wordAt(t.quad, 2+2*low)
	if r == 0 || index < first {
		return 0, 4
	}
	return r + rune(index-first), 4
}

func wordAt(table string, i int) rune {
	return rune(table[i*wordSize]) | rune(table[i*wordSize+1])<<8
}
