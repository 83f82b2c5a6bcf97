package column

import (
	_ "embed"
	"fmt"
	"strings"
	"unicode/utf8"
)

// charsetTables are the characters of the sets that are not Unicode, as MySQL has
// them; MariaDB has the same. internal/tools/charsets writes the file and says what
// is in it.
//
//go:embed charsets.bin
var charsetTables string

// charTable converts text of one character set. Its parts are pieces of
// charsetTables; those that the set does not need are empty.
type charTable struct {
	blocks string // characters, 32 in each
	single string // characters of one byte
	double string // blocks of the characters of two bytes, from 0x8000 on
	triple string // the same, after a byte 0x8F
	quad   string // characters of four bytes: a count, and the runs
}

// Sizes in charsetTables, whose unit is a word of two bytes.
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

// ascii reports whether the bytes below 0x80 are ASCII.
func (t *charTable) ascii() bool {
	for b := range utf8.RuneSelf {
		if word(t.single, b) != rune(b) {
			return false
		}
	}
	return true
}

func (t *charTable) transcode(dst, src []byte) []byte {
	for len(src) > 0 {
		r, n := word(t.single, int(src[0])), 1
		if r == 0 && src[0] != 0 {
			if r, n = t.long(src); r == 0 {
				r = '?'
			}
		}
		dst, src = utf8.AppendRune(dst, r), src[n:]
	}
	return dst
}

// long returns the character of several bytes at the start of src, 0 when there is
// none, and how many bytes it takes.
func (t *charTable) long(src []byte) (r rune, n int) {
	switch {
	case t.double == "" || len(src) < 2 || src[0] < utf8.RuneSelf:
		return 0, 1
	case t.quad != "" && src[1] < '@':
		return t.four(src)
	case t.triple != "" && src[0] == 0x8f:
		if len(src) < 3 {
			return 0, len(src)
		}
		return t.indexed(t.triple, src[1], src[2]), 3
	}
	return t.indexed(t.double, src[0], src[1]), 2
}

func (t *charTable) indexed(index string, a, b byte) rune {
	if a < utf8.RuneSelf {
		return 0
	}
	code := int(a&0x7f)<<8 | int(b)
	return word(t.blocks, int(word(index, code/32))*32+code%32)
}

// four reads the four bytes of GB18030, which count the characters that have no
// shorter ones, in the order of Unicode. From 0x90308130 on they are those beyond
// the basic plane.
func (t *charTable) four(src []byte) (r rune, n int) {
	if len(src) < 4 {
		return 0, len(src)
	}
	const beyond = 189000
	at := ((int(src[0])-0x81)*10+int(src[1])-'0')*1260 + (int(src[2])-0x81)*10 + int(src[3]) - '0'
	if at >= beyond {
		if r = rune(at-beyond) + 0x10000; r > utf8.MaxRune {
			r = 0
		}
		return r, 4
	}
	low, high := 0, int(word(t.quad, 0)) // the last run that begins at or before at
	for high-low > 1 {
		if middle := (low + high) / 2; int(word(t.quad, 1+2*middle)) <= at {
			low = middle
		} else {
			high = middle
		}
	}
	first, r := int(word(t.quad, 1+2*low)), word(t.quad, 2+2*low)
	if r == 0 || at < first {
		return 0, 4
	}
	return r + rune(at-first), 4
}

func word(table string, i int) rune {
	return rune(table[i*wordSize]) | rune(table[i*wordSize+1])<<8
}
