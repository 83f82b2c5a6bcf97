package main

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// file is the input of package column: lines of text, including one per character set with
// the start of its tables, an empty line, and the tables. These are 16-bit numbers, the
// lower byte first: Unicode characters, 0 where there is none.
//
//	single   256 characters, by the byte
//	double   for 32 characters each from 0x8000 on, where they stand
//	triple   the same for what follows 0x8F
//	quad     GB18030's four bytes, counted: how many runs; of each run the first
//	         number and its character
//
// Blocks of 32 characters come first; many are shared.
type file struct {
	lines  strings.Builder
	blocks [][blockSize]uint16
	tables []uint16
}

const blockSize = 32

func (f *file) add(set string, chars map[string]rune) {
	single := make([]uint16, 256)
	for b := range single {
		single[b] = uint16(chars[string([]byte{byte(b)})])
	}
	fmt.Fprintf(&f.lines, "%s %d %d %d %d\n", set, f.table(single),
		f.table(f.index(chars, "")), f.table(f.index(chars, "\x8f")), f.table(runs(chars)))
}

// table returns the place of a table behind the blocks, -1 without one.
func (f *file) table(words []uint16) int {
	if words == nil {
		return -1
	}
	f.tables = append(f.tables, words...)
	return len(f.tables) - len(words)
}

// index has the characters of two bytes behind a prefix, nil when there are none.
func (f *file) index(chars map[string]rune, prefix string) (index []uint16) {
	some := false
	for first := 0x8000; first <= 0xffff; first += blockSize {
		var block [blockSize]uint16
		for i := range block {
			r, ok := chars[prefix+string(binary.BigEndian.AppendUint16(nil, uint16(first+i)))]
			block[i], some = uint16(r), some || ok
		}
		at := slices.Index(f.blocks, block)
		if at < 0 {
			at = len(f.blocks)
			f.blocks = append(f.blocks, block)
		}
		index = append(index, uint16(at))
	}
	if !some {
		return nil
	}
	return index
}

// runs has the characters of four bytes of the basic plane.
func runs(chars map[string]rune) (list []uint16) {
	next := rune(0)
	for n := range 4 * 10 * 126 * 10 {
		r := chars[string([]byte{byte(0x81 + n/12600), byte(0x30 + n/1260%10), byte(0x81 + n/10%126), byte(0x30 + n%10)})]
		if r != next {
			list = append(list, uint16(n), uint16(r))
		}
		if next = r; r != 0 {
			next++
		}
	}
	if list == nil {
		return nil
	}
	return append([]uint16{uint16(len(list) / 2)}, list...)
}

func (f *file) bytes() []byte {
	out := []byte("Characters of MySQL's character sets. Made by go run ./internal/tools/charsets, which says what is where.\n" +
		fmt.Sprintf("blocks %d\n", len(f.blocks)) + f.lines.String() + "\n")
	for _, block := range f.blocks {
		for _, w := range block {
			out = binary.LittleEndian.AppendUint16(out, w)
		}
	}
	for _, w := range f.tables {
		out = binary.LittleEndian.AppendUint16(out, w)
	}
	return out
}
