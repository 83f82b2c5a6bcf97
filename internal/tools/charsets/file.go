package main

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// file builds charsets.bin, which package column reads. The file has a text header with one
// line of table offsets for each character set, then an empty line, then little-endian 16-bit
// words. A character is stored as its Unicode code point, or 0 if it has none.
//
// The words start with blocks of 32 characters, many of which are shared. The tables follow:
//
//	single  256 characters, indexed by byte
//	double  the block index for every 32 two-byte codes from 0x8000
//	triple  like double, for the two bytes after 0x8F
//	quad    GB18030's four-byte codes: the number of runs, then the ordinal and
//	        the character of each run's first code
type file struct {
	lines  strings.Builder
	blocks [][blockSize]uint16
	tables []uint16
}

const blockSize = 32

func (f *file) addCharset(set string, chars map[string]rune) {
	single := make([]uint16, 256)
	for b := range single {
		single[b] = uint16(chars[string([]byte{byte(b)})])
	}
	fmt.Fprintf(&f.lines, "%s %d %d %d %d\n", set, f.addTable(single),
		f.addTable(f.buildBlockIndex(chars, "")), f.addTable(f.buildBlockIndex(chars, "\x8f")), f.addTable(fourByteRuns(chars)))
}

// addTable appends a character lookup table and returns its offset in f.tables, in 16-bit
// words. It returns -1 for a nil table.
func (f *file) addTable(words []uint16) int {
	if words == nil {
		return -1
	}
	f.tables = append(f.tables, words...)
	return len(f.tables) - len(words)
}

// buildBlockIndex builds the lookup table for character codes that consist of prefix and two
// more bytes. For every 32 codes, the table holds the index in f.blocks of their Unicode code
// points. It returns nil if the character set has no such codes.
func (f *file) buildBlockIndex(chars map[string]rune, prefix string) (index []uint16) {
	found := false
	for first := 0x8000; first <= 0xffff; first += blockSize {
		var block [blockSize]uint16
		for i := range block {
			r, ok := chars[prefix+string(binary.BigEndian.AppendUint16(nil, uint16(first+i)))]
			block[i], found = uint16(r), found || ok
		}
		at := slices.Index(f.blocks, block)
		if at < 0 {
			at = len(f.blocks)
			f.blocks = append(f.blocks, block)
		}
		index = append(index, uint16(at))
	}
	if !found {
		return nil
	}
	return index
}

// fourByteRuns returns the lookup table for GB18030's four-byte codes in the Basic Multilingual
// Plane, encoded as runs of consecutive code points.
func fourByteRuns(chars map[string]rune) (list []uint16) {
	next := rune(0)
	for n := range 4 * 10 * 126 * 10 {
		r := chars[string([]byte{byte(0x81 + n/12600), byte(0x30 + n/1260%10), byte(0x81 + n/10%126), byte(0x30 + n%10)})]
		if r != next {
			list = append(list, uint16(n), uint16(r))
		}
		next = r
		if r != 0 {
			next++
		}
	}
	if list == nil {
		return nil
	}
	return append([]uint16{uint16(len(list) / 2)}, list...)
}

func (f *file) encode() []byte {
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
