package snapshot

import (
	"encoding/hex"
	"math"
	"math/big"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// This file estimates a midpoint between two key values, to split a table into key ranges that
// are read in parallel. split.go then queries the server for the actual keys around the
// midpoint.

// splitQuarters returns the point at which to split a key range, in quarters of the range.
// Attempt 0 splits at 2/4, attempt 1 at 1/4, and attempt 2 at 3/4.
func splitQuarters(try int) int64 { return [splitTries]int64{2, 1, 3}[try] }

// betweenNumbers returns a value between two decimal numbers of the same scale.
func betweenNumbers(low, high string, try int) string {
	_, fraction, _ := strings.Cut(low, ".")
	var a, b big.Int
	a.SetString(strings.Replace(low, ".", "", 1), 10)
	b.SetString(strings.Replace(high, ".", "", 1), 10)
	middle := interpolate(&a, &b, try)
	return formatDecimal(strings.TrimPrefix(middle.String(), "-"), middle.Sign() < 0, len(fraction))
}

func interpolate(a, b *big.Int, try int) *big.Int {
	d := new(big.Int).Sub(b, a)
	d.Mul(d, big.NewInt(splitQuarters(try)))
	d.Rsh(d, 2) // rounds down
	return d.Add(d, a)
}

// betweenFloats returns a value between two doubles. It interpolates their bit patterns, so the
// range is split on a roughly logarithmic scale.
func betweenFloats(low, high string, try int) string {
	ordered := func(text string) *big.Int {
		f, _ := strconv.ParseFloat(text, 64)
		n := int64(math.Float64bits(f))
		if n < 0 {
			n = math.MinInt64 - n
		}
		return big.NewInt(n)
	}
	n := interpolate(ordered(low), ordered(high), try).Int64()
	if n < 0 {
		n = math.MinInt64 - n
	}
	return formatFloat(math.Float64frombits(uint64(n)))
}

// betweenBytes returns a value between two hexadecimal literals.
func betweenBytes(low, high string, try int) string {
	a, b := decodeHexLiteral(low), decodeHexLiteral(high)
	size := max(len(a), len(b)) + 1
	return "x'" + hex.EncodeToString(middleBytes(padZeros(a, size), padZeros(b, size), try)) + "'"
}

// decodeHexLiteral returns the bytes of a literal that ends in x'...'.
func decodeHexLiteral(literal string) []byte {
	_, digits, _ := strings.Cut(strings.TrimSuffix(literal, "'"), "x'")
	b, _ := hex.DecodeString(digits)
	return b
}

func padZeros(b []byte, size int) []byte { return append(b, make([]byte, max(size-len(b), 0))...) }

// middleBytes interpolates between two big-endian numbers of the same length.
func middleBytes(a, b []byte, try int) []byte {
	return interpolate(new(big.Int).SetBytes(a), new(big.Int).SetBytes(b), try).FillBytes(make([]byte, len(a)))
}

// betweenAddresses returns a value between two MariaDB INET4 or INET6 addresses.
func betweenAddresses(low, high string, try int) string {
	a, errA := netip.ParseAddr(strings.Trim(low, "'"))
	b, errB := netip.ParseAddr(strings.Trim(high, "'"))
	if errA != nil || errB != nil || a.BitLen() != b.BitLen() || b.Less(a) {
		return low
	}
	middle, _ := netip.AddrFromSlice(middleBytes(a.AsSlice(), b.AsSlice(), try))
	return "'" + middle.String() + "'"
}

// uuidOrder is the byte order in which MariaDB sorts most UUIDs. The trailing node field is the
// most significant.
var uuidOrder = [16]int{10, 11, 12, 13, 14, 15, 8, 9, 6, 7, 4, 5, 0, 1, 2, 3}

// betweenUUIDs returns a value between two UUIDs. MariaDB sorts most UUIDs with their bytes
// rearranged, so the first attempt assumes that order, and later attempts assume plain byte
// order.
func betweenUUIDs(low, high string, try int) string {
	a, b := orderedUUID(low, try), orderedUUID(high, try)
	if string(a) > string(b) {
		return low
	}
	middle := middleBytes(a, b, 0)
	out := middle
	if try == 0 {
		out = make([]byte, len(middle))
		for i, at := range uuidOrder {
			out[at] = middle[i]
		}
	}
	return "'" + formatUUID(out) + "'"
}

func orderedUUID(literal string, try int) []byte {
	b, _ := hex.DecodeString(strings.ReplaceAll(strings.Trim(literal, "'"), "-", ""))
	b = padZeros(b, len(uuidOrder))
	if try > 0 {
		return b
	}
	out := make([]byte, len(uuidOrder))
	for i, at := range uuidOrder {
		out[i] = b[at]
	}
	return out
}

// betweenTimes returns a value between two dates or times. It assumes months of 28 days, so
// that every result is a valid date.
func betweenTimes(low, high string, try int) string {
	form := timeLayoutOf(low)
	return form.toLiteral(interpolate(form.toNumber(low), form.toNumber(high), try).Int64())
}

// betweenStrings estimates the midpoint of two strings, using the characters after their common
// prefix. It assumes only that the collation sorts digits before letters, and letters
// alphabetically. maxSize limits the size of the alphabet used for the result.
func betweenStrings(low, high string, try int, maxSize int64) string {
	a, b := []rune(string(decodeHexLiteral(low))), []rune(string(decodeHexLiteral(high)))
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	alphabet := alphabetOf(a[same:], b[same:], maxSize)
	x, y := alphabet.toNumber(a[same:]), alphabet.toNumber(b[same:])
	if x.Cmp(y) > 0 {
		x, y = y, x
	}
	text := string(a[:same]) + alphabet.toString(interpolate(x, y, try))
	return "_utf8mb4 x'" + hex.EncodeToString([]byte(text)) + "'"
}

// alphabet numbers characters in approximate sort order, so that the midpoint of two strings
// can be computed arithmetically.
type alphabet struct {
	size  int64 // the number of distinct characters in the alphabet
	upper bool  // generated letters are upper case
}

// asciiRanks is the number of sort positions assigned to ASCII characters: one shared by all
// symbols, ten for the digits and 26 for the letters, ignoring case.
const asciiRanks = 1 + 10 + 26

// midpointChars is how many characters after the common prefix are used to compute the midpoint
// of two strings.
const midpointChars = 6

func alphabetOf(a, b []rune, maxSize int64) alphabet {
	s := alphabet{size: asciiRanks}
	for _, r := range slices.Concat(a, b) {
		s.upper = s.upper || unicode.IsUpper(r)
		if s.rankOf(r) >= s.size {
			s.size = maxSize
		}
	}
	return s
}

func (s alphabet) rankOf(r rune) int64 {
	switch lower := unicode.ToLower(r); {
	case r >= '0' && r <= '9':
		return int64(r-'0') + 1
	case lower >= 'a' && lower <= 'z':
		return int64(lower-'a') + 11
	case r < 0x80:
		return 0
	default:
		return int64(r) + asciiRanks - 0x80
	}
}

func (s alphabet) runeAt(rank int64) rune {
	switch {
	case rank == 0:
		return ' '
	case rank <= 10:
		return '0' + rune(rank-1)
	case rank < asciiRanks && s.upper:
		return 'A' + rune(rank-11)
	case rank < asciiRanks:
		return 'a' + rune(rank-11)
	}
	r := rune(rank - asciiRanks + 0x80)
	if r >= 0xd800 && r < 0xe000 { // surrogates are not valid characters
		return 0xd7ff
	}
	return r
}

func (s alphabet) toNumber(text []rune) *big.Int {
	n := new(big.Int)
	for i := range midpointChars {
		n.Mul(n, big.NewInt(s.size))
		if i < len(text) {
			n.Add(n, big.NewInt(min(s.rankOf(text[i]), s.size-1)))
		}
	}
	return n
}

func (s alphabet) toString(n *big.Int) string {
	var runes [midpointChars]rune
	size, rank := big.NewInt(s.size), new(big.Int)
	n = new(big.Int).Set(n)
	for i := len(runes) - 1; i >= 0; i-- {
		n.QuoRem(n, size, rank)
		runes[i] = s.runeAt(rank.Int64())
	}
	return strings.TrimRight(string(runes[:]), " ")
}
